using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>
/// Runs generated steps through Cavra and through the native client, beside a concurrent writer, and compares all data. The native run
/// reverses exactly the steps that succeeded. <c>CAVRA_SQL_SEQUENCES=COUNT:SEED</c> sets the sequences for each server.
/// </summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class SqlSequenceTests(DatabaseInstallationFixture fixture, ITestOutputHelper output)
{
    private static readonly string[] Schemas = ["plain", "managed"];
    private static readonly Poller Writer = new(TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(50));

    private int _writes;

    [Fact]
    public Task Psql_SameSequences_LeavesTheSameData() => CompareSequencesAsync(isPostgres: true);

    [Fact]
    public Task MariaDb_SameSequences_LeavesTheSameData() => CompareSequencesAsync(isPostgres: false);

    private async Task CompareSequencesAsync(bool isPostgres)
    {
        // Seeds 4 to 6 have every rollback mode, and failures of both row and schema changes.
        var sequences = Environment.GetEnvironmentVariable("CAVRA_SQL_SEQUENCES") ?? (NightlyRun.IsActive ? "6:1" : "3:4");
        var settings = Array.ConvertAll(sequences.Split(':'), int.Parse);
        using var target = await (isPostgres ? SqlTarget.AddPostgresAsync(fixture) : SqlTarget.AddMariaDbAsync(fixture));
        var outcomes = new List<string>();

        foreach (var seed in Enumerable.Range(settings[1], settings[0]))
            outcomes.Add(await CompareAsync(target, seed, isPostgres));

        output.WriteLine($"{_writes} concurrent writes; {string.Join(' ', outcomes.Order().CountBy(outcome => outcome))}");
    }

    /// <summary>Returns the state that Cavra's run must reach.</summary>
    private static async Task<string> RunNativeAsync(SqlTarget target, SqlSequence sequence, bool isPostgres)
    {
        var dumpSql = LedgerSchema.CreateDumpSql("plain", isPostgres, includesWriter: false);
        foreach (var (index, step) in sequence.Steps.Index())
        {
            var before = await target.QueryAsync(dumpSql);
            if (await target.TryRunNativeAsync(sequence.ToNativeSql(step.Sql)))
                continue;
            if (sequence.Mode == SqlRollbackMode.None)
                return "failed";
            if (await target.QueryAsync(dumpSql) != before)
                return "paused";
            foreach (var earlier in sequence.Steps.Take(index).Reverse())
                (await target.TryRunNativeAsync(sequence.ToNativeSql(earlier.Inverse))).ShouldBeTrue(earlier.Inverse);
            return "failed";
        }

        return "completed";
    }

    private async Task<string> CompareAsync(SqlTarget target, int seed, bool isPostgres)
    {
        var sequence = SqlSequence.Generate(seed, isPostgres);
        foreach (var schema in Schemas)
            await target.QueryAsync((isPostgres ? LedgerSchema.Postgres : LedgerSchema.MariaDb).Replace("~", schema));
        var native = RunNativeAsync(target, sequence, isPostgres);
        var managed = target.RunAsync(sequence.ToYaml(), beforeApproval: () => WriteAsync(target, account: 1));
        var both = Task.WhenAll(native, managed);
        // Capturing rows fails if they never stop changing, so there the shared balance changes only between steps.
        var account = sequence.Mode == SqlRollbackMode.Automatic ? 3 : 1;
        await Writer.UntilAsync(async () =>
        {
            await WriteAsync(target, account);
            return both.IsCompleted;
        });

        var run = await managed;
        var description = $"CAVRA_SQL_SEQUENCES=1:{seed}\n{sequence.ToYaml()}\n{run.Summary}";
        run.State.ShouldBe(await native, description);
        var expected = await target.QueryAsync(LedgerSchema.CreateDumpSql("plain", isPostgres, includesWriter: true));
        (await target.QueryAsync(LedgerSchema.CreateDumpSql("managed", isPostgres, includesWriter: true))).ShouldBe(expected, description);
        return $"{sequence.Mode} {run.State}";
    }

    private async Task WriteAsync(SqlTarget target, int account)
    {
        var id = LedgerSchema.FirstWriterId + Interlocked.Increment(ref _writes);
        foreach (var schema in Schemas)
            await target.QueryAsync($"INSERT INTO {schema}.entries VALUES ({id}, {account}, 7, false)");
    }
}
