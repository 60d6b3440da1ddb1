# The benchmarks are functions, for `homeport bench` and for the programs here.
homeport_folder(EXCEPT queue_bench_main.cc mending_bench.cc index_memory.cc
  USES quorum_queue/server quorum_queue/keeper router/client
  LINK nlohmann_json::nlohmann_json)
homeport_program(queue_bench queue_bench_main.cc USES bench core/flags)
homeport_program(mending_bench mending_bench.cc USES bench core/flags)
homeport_program(index_memory index_memory.cc GLIBC_HEAP USES quorum_queue/server)
