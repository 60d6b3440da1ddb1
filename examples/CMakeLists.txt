homeport_program(echo-bot bot/echo_bot.cc USES router/client LINK Boost::headers)
homeport_uses_asio(echo-bot)

# A program's own sources are not optimised, so this one is a library.
homeport_library(coroutine_bench coroutine_bench.cc USES router/client LINK Boost::headers)
homeport_uses_asio(homeport_coroutine_bench)
homeport_program(coroutine_bench ${HOMEPORT_EMPTY_SOURCE} USES coroutine_bench)
