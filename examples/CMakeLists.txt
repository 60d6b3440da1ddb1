homeport_program(echo-bot bot/echo_bot.cc USES router/client LINK Boost::headers)
homeport_uses_asio(echo-bot)
