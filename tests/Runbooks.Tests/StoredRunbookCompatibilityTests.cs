using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Runbooks and plans stored by earlier releases must keep their exact bytes and digests, because approvals refer to them.</summary>
public sealed partial class StoredRunbookCompatibilityTests
{
    /// <summary>Returns the names of the canonical runbook files that release 6e0db432 wrote. Never regenerate these files.</summary>
    public static TheoryData<string> GetStoredRunbookFiles() =>
        [.. Directory.GetFiles(RepositoryPaths.GetPath("tests", "Stored", "runbooks")).Select(f => Path.GetFileName(f)!)];

    public static TheoryData<string> GetDatabaseDumpFiles() =>
        [.. Directory.GetFiles(RepositoryPaths.GetPath("tests", "Stored"), "rows-*.sql", SearchOption.AllDirectories)];

    [Theory]
    [MemberData(nameof(GetStoredRunbookFiles))]
    public void F04_ToJson_RunbookFromEarlierRelease_KeepsEveryByte(string file)
    {
        var stored = File.ReadAllText(RepositoryPaths.GetPath("tests", "Stored", "runbooks", file));
        CanonicalRunbookSerializer.ToJson(LoadStoredRunbook(stored)).ShouldBe(stored);
    }

    [Theory]
    [MemberData(nameof(GetDatabaseDumpFiles))]
    public void F04_ComputeDigest_RunbooksAndPlansFromDatabaseDump_KeepDigests(string file)
    {
        var sql = File.ReadAllText(file);
        var texts = StoredDocumentRegex().Matches(sql).Select(m => m.Groups["text"].Value.Replace("''", "'", StringComparison.Ordinal)).ToList();
        var runbooks = texts.FindAll(t => t.StartsWith("{\"runbook_id\"", StringComparison.Ordinal));
        var plans = texts.FindAll(t => t.StartsWith("{\"digest\"", StringComparison.Ordinal));
        runbooks.ShouldNotBeEmpty();
        plans.ShouldNotBeEmpty();

        foreach (var stored in runbooks)
        {
            CanonicalRunbookSerializer.ToJson(LoadStoredRunbook(stored)).ShouldBe(stored);
            sql.ShouldContain($"'{CanonicalRunbookSerializer.ComputeDigest(LoadStoredRunbook(stored))}'");
        }

        foreach (var plan in plans.Select(p => JsonSerializer.Deserialize<SessionPlan>(p, WireJson.Options)!))
        {
            plan.Steps.ShouldAllBe(s => StepDigest.ComputeForStep(s, StepOrigin.FromPlan(plan)) == s.Digest);
            plan.Steps.ShouldAllBe(s => StepDigest.ComputeForRollback(s, StepOrigin.FromPlan(plan)) == s.RollbackDigest);
        }
    }

    private static Runbook LoadStoredRunbook(string stored)
    {
        var loaded = RunbookLoader.LoadStored(stored);
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }

    [GeneratedRegex("""'(?<text>\{"(?:runbook_id|digest)":(?:[^']|'')*)'""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex StoredDocumentRegex();
}
