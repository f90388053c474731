# The jobs of the worker and of sidekiq_producer.rb. REDIS_URL names the gateway.
require 'sidekiq'

Redis.silence_deprecations = true # Debian's Sidekiq is older than its Redis client.
Sidekiq.options[:poll_interval_average] = 1

class Square
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.rpush('squares', number**2) }
  end
end

class Note
  include Sidekiq::Worker

  def perform(number)
    File.write('sidekiq.notes', "#{number}\n", mode: 'a')
    sleep 2 if number < 100 # These keep the worker busy.
  end
end

class Broken
  include Sidekiq::Worker
  sidekiq_options retry: 1
  sidekiq_retry_in { 1 }

  def perform
    raise 'it is broken'
  end
end
