using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>Runbooks and plans stored by earlier releases must keep their exact bytes and digests, because approvals refer to them.</summary>
public sealed partial class StoredFormTests
{
    /// <summary>Returns the names of the canonical runbook files that release 6e0db432 wrote. Never regenerate these files.</summary>
    public static TheoryData<string> Forms() =>
        [.. Directory.GetFiles(Repository.File("tests", "Stored", "runbooks")).Select(f => Path.GetFileName(f)!)];

    public static TheoryData<string> Databases() =>
        [.. Directory.GetFiles(Repository.File("tests", "Stored"), "rows-*.sql", SearchOption.AllDirectories)];

    [Theory]
    [MemberData(nameof(Forms))]
    public void F04_NormalForm_ReadAndWrittenAgain_KeepsEveryByte(string file)
    {
        var stored = File.ReadAllText(Repository.File("tests", "Stored", "runbooks", file));
        CanonicalRunbookSerializer.ToJson(Read(stored)).ShouldBe(stored);
    }

    [Theory]
    [MemberData(nameof(Databases))]
    public void F04_RunbooksAndPlansOfADatabase_HashedAgain_KeepTheirDigests(string file)
    {
        var sql = File.ReadAllText(file);
        var texts = Documents().Matches(sql).Select(m => m.Groups["text"].Value.Replace("''", "'", StringComparison.Ordinal)).ToList();
        var runbooks = texts.FindAll(t => t.StartsWith("{\"runbook_id\"", StringComparison.Ordinal));
        var plans = texts.FindAll(t => t.StartsWith("{\"digest\"", StringComparison.Ordinal));
        runbooks.ShouldNotBeEmpty();
        plans.ShouldNotBeEmpty();

        foreach (var stored in runbooks)
        {
            CanonicalRunbookSerializer.ToJson(Read(stored)).ShouldBe(stored);
            sql.ShouldContain($"'{CanonicalRunbookSerializer.ComputeDigest(Read(stored))}'");
        }

        foreach (var plan in plans.Select(p => JsonSerializer.Deserialize<SessionPlan>(p, WireJson.Options)!))
        {
            plan.Steps.ShouldAllBe(s => StepDigest.ComputeForStep(s, StepOrigin.FromPlan(plan)) == s.Digest);
            plan.Steps.ShouldAllBe(s => StepDigest.ComputeForRollback(s, StepOrigin.FromPlan(plan)) == s.RollbackDigest);
        }
    }

    /// <summary>A server on release 6e0db432 rejects a runbook that has an unknown field.</summary>
    [Fact]
    public void FieldThatAnEarlierReleaseDoesNotKnow_SaysSinceWhenItMayBeStored()
    {
        var known = File.ReadAllLines(Repository.File("tests", "Stored", "runbook-fields.txt"));

        Fields(StoredRunbookSchemaDefinition.Runbook, "").Except(known).ShouldBeEmpty("give these fields a new format level with Since (FormatLevel)");
    }

    private static IEnumerable<string> Fields(ValueShape shape, string path) => shape switch
    {
        ObjectShape map => map.Fields.Where(f => f.MinFormatLevel == 0).SelectMany(f => Fields(f.Shape, $"{path}.{f.Name}").Prepend($"{path}.{f.Name}")),
        ListShape list => Fields(list.Item, path),
        DictionaryShape table => Fields(table.Value, path + ".*"),
        UnionShape either => either.Options.SelectMany(o => Fields(o, path)),
        _ => [],
    };

    private static Runbook Read(string stored)
    {
        var loaded = RunbookLoader.LoadStored(stored);
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }

    [GeneratedRegex("""'(?<text>\{"(?:runbook_id|digest)":(?:[^']|'')*)'""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Documents();
}
