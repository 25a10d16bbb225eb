using System.Diagnostics;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Measures the commit rate of this disk and PostgreSQL as pgbench does, with one small insert per transaction.</summary>
internal sealed class CommitRateScenario(string database) : IScenario
{
    public string Name => "disk";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var source = NpgsqlDataSource.Create(BenchDatabase.BuildOwnerConnectionString(database));
        await using (
            var create = source.CreateCommand(
                "create unlogged table if not exists bench_nothing(); create table if not exists bench_commits (id bigint, data text)"
            )
        )
            await create.ExecuteNonQueryAsync(cancellationToken);
        foreach (var connections in (int[])[1, 16])
            context.AddMeasurement(
                Name,
                $"commits/s, {connections} connection(s)",
                await MeasureCommitRateAsync(source, connections, context.Duration / 2, cancellationToken),
                "1/s"
            );
    }

    private static async Task<double> MeasureCommitRateAsync(
        NpgsqlDataSource source, int connections, TimeSpan duration, CancellationToken cancellationToken)
    {
        long commits = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, connections)
                .Select(async n =>
                {
                    await using var connection = await source.OpenConnectionAsync(cancellationToken);
                    await using var insert = new NpgsqlCommand("insert into bench_commits values ($1, 'x')", connection)
                    {
                        Parameters = { new NpgsqlParameter<long> { TypedValue = n } },
                    };
                    await insert.PrepareAsync(cancellationToken);
                    while (clock.Elapsed < duration)
                    {
                        await insert.ExecuteNonQueryAsync(cancellationToken);
                        Interlocked.Increment(ref commits);
                    }
                })
        );
        return commits / clock.Elapsed.TotalSeconds;
    }
}
