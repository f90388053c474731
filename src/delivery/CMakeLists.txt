steward_library(delivery
  SOURCES catch_up.cc delivery_log.cc executor_ordering.cc page_image.cc session_source.cc
    supplier.cc
  DEPS steward_ordering HEADERS wire JOINED)
