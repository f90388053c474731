# Queues jobs at the gateway that REDIS_URL names, and checks what becomes of them.
require_relative 'sidekiq_jobs'
require 'sidekiq/api'

def expect(found, wanted)
  raise "found #{found} in place of #{wanted}" unless found == wanted
end

sleep 0.1 until Sidekiq::ProcessSet.new.size == 1
Broken.perform_async
Square.perform_async(1)
Square.set(queue: 'urgent').perform_async(2)
Square.perform_in(2, 3)
Square.perform_bulk((4..20).map { |number| [number] })

# The worker adds its counts to the statistics with each heartbeat.
sleep 0.2 until Sidekiq::Stats.new.processed >= 22 && Sidekiq::DeadSet.new.size.positive?
squares = Sidekiq.redis { |redis| redis.lrange('squares', 0, -1) }
expect squares.map(&:to_i).sort, (1..20).map { |number| number**2 }
expect Sidekiq::DeadSet.new.map { |job| job['error_message'] }, ['it is broken']
stats = Sidekiq::Stats.new
expect [stats.processed, stats.failed, stats.scheduled_size, stats.retry_size], [22, 2, 0, 0]
expect stats.queues, { 'default' => 0, 'urgent' => 0 }
puts 'passed'
