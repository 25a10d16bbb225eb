using System.Diagnostics;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// A baseline in which 64 plain Npgsql writers insert the events of a finished three-step session, with one commit per event.
/// </summary>
internal sealed class CommitPerEventScenario(string database) : IScenario
{
    public string Name => "baseline";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var source = NpgsqlDataSource.Create(BenchDatabase.BuildOwnerConnectionString(database));
        var events = new List<(int Seq, string Type, string Payload)>();
        await using (
            var read = source.CreateCommand(
                "select event_id, event_type, payload::text from every_event where session_id = (select max(session_id) from execution_sessions where state = 'completed') order by event_id"
            )
        )
        await using (var rows = await read.ExecuteReaderAsync(cancellationToken))
        {
            while (await rows.ReadAsync(cancellationToken))
                events.Add(((int)rows.GetInt64(0), rows.GetString(1), rows.GetString(2)));
        }

        context.AddMeasurement(Name, "events of one session", events.Count, "events");
        await using (
            var create = source.CreateCommand(
                "create table if not exists bench_events (session_id bigint, event_id bigint, event_type text, payload json, primary key (session_id, event_id))"
            )
        )
            await create.ExecuteNonQueryAsync(cancellationToken);
        context.AddMeasurement(Name, "sessions/s, one commit each, at 64", await MeasureSessionRateAsync(source, events, context.Duration, cancellationToken), "1/s");
    }

    private static async Task<double> MeasureSessionRateAsync(
        NpgsqlDataSource source,
        List<(int Seq, string Type, string Payload)> events,
        TimeSpan duration,
        CancellationToken cancellationToken
    )
    {
        long session = 0,
            completed = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, 64)
                .Select(async _ =>
                {
                    while (clock.Elapsed < duration)
                    {
                        var id = Interlocked.Increment(ref session);
                        foreach (var (seq, type, payload) in events)
                        {
                            await using var insert = source.CreateCommand("insert into bench_events values ($1, $2, $3, $4::json)");
                            insert.Parameters.AddRange(
                                new NpgsqlParameter[]
                                {
                                    new NpgsqlParameter<long> { TypedValue = id },
                                    new NpgsqlParameter<long> { TypedValue = seq },
                                    new NpgsqlParameter<string> { TypedValue = type },
                                    new NpgsqlParameter<string> { TypedValue = payload },
                                }
                            );
                            await insert.ExecuteNonQueryAsync(cancellationToken);
                        }

                        Interlocked.Increment(ref completed);
                    }
                })
        );
        return completed / clock.Elapsed.TotalSeconds;
    }
}
