steward_library(http SOURCES client.cc server.cc DEPS steward_net HEADERS net COLD)
steward_test(http SOURCES server_test.cc DEPS steward_http)
