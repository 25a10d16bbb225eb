using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Cases;

/// <summary>
/// Parses files of policy test cases, such as <c>policies/cases.yaml</c>, which list the expected verdicts for commands and changes.
/// </summary>
public static class PolicyCases
{
    /// <summary>The profiles in which each test case is evaluated, in the same order as its verdicts.</summary>
    public static readonly ImmutableArray<EnvironmentProfile> Columns =
        [EnvironmentProfile.DevFlex, EnvironmentProfile.StagingStandard, EnvironmentProfile.ProdStandard, EnvironmentProfile.ProdCritical];

    // A test case without an `at` field is evaluated on a Wednesday at noon.
    private static readonly DateTimeOffset UsualTime = new(2026, 1, 7, 12, 0, 0, TimeSpan.Zero);

    private static readonly Shape Words = new ListShape("A list of strings.", new WordShape("A string.", 20_000), 0, 200);

    private static readonly MapShape Case = new("A test case.",
        new FieldShape("command", new EitherShape(
            "The argument list, or the script for a step with shell: true.", Words, new TextShape("A script.", 20_000, Multiline: true)), true),
        new FieldShape("verdicts", new ListShape("The expected policy decisions, one for each environment profile listed in "
            + "columns.", new ChoiceShape(
            "The expected policy verdict.", "allow", "approval", "keys", "deny"), 4, 4), true),
        new FieldShape("rule", new TextShape("A rule that is expected to match.", 128)),
        new FieldShape("approval", new TextShape("The approvers that are expected to be required, such as 2 of sre. Applies to environment profiles "
            + "that require approval.", 500)),
        new FieldShape("blast_radius", new ChoiceShape("The step's blast radius.", "low", "medium", "high")),
        new FieldShape("destructive", new BooleanShape("Whether the step is marked destructive.")),
        new FieldShape("irreversible", new BooleanShape("Whether the step is irreversible.")),
        new FieldShape("hosts", new BooleanShape("Whether the step runs on inventory hosts.")),
        new FieldShape("as", new TextShape("The user that the step runs as on its hosts.", 64)),
        new FieldShape("network", Words),
        new FieldShape("on", new ListShape(
            "The step's hosts, each with a name and labels.", new TableShape("A host.", new TextShape("A value.", 256), 64), 1, 100)),
        new FieldShape("requester", new MapShape("The requester of the run.",
            new FieldShape("name", new TextShape("The requester's name.", 256)),
            new FieldShape("kind", new ChoiceShape("The type of requester.", "person", "account", "agent", "schedule", "hook")),
            new FieldShape("groups", Words))),
        new FieldShape("ticket", new TextShape("The ticket ID.", 128)),
        new FieldShape("at", new TextShape("The time of the request, such as 2026-12-18T15:00:00+01:00.", 40)));

    private static readonly MapShape Table = new("Cases.",
        new FieldShape("version", new IntegerShape("The file format version.", 1, 1), true),
        new FieldShape("columns", new ListShape(
            "The environment profiles to test, in the same order as each test case's verdicts.", new TextShape(
                "An environment profile.", 64), 4, 4, Unique: true)),
        new FieldShape("cases", new ListShape("The test cases.", Case, 0, 5000), true));

    /// <summary>Parses a file of test cases. Returns null and reports the problems if the file is invalid.</summary>
    public static ImmutableArray<PolicyCase>? Read(string text, out IReadOnlyList<RunbookProblem> problems)
    {
        var list = new ProblemList();
        if (Encoding.UTF8.GetByteCount(text) > TreeLimits.Bytes)
            list.Add(Mark.Start, "", $"The file is larger than {TreeLimits.Bytes} bytes.");
        var root = list.Any ? null : RunbookDialect.ReadYaml(text, list);
        if (root is not null)
            new ShapeChecker(list).Check(root, Table, "");
        if (!list.Any && new RawReader((RawMap)root!).Texts("columns") is { IsEmpty: false } columns
            && !columns.SequenceEqual(Columns.Select(c => EnvironmentProfiles.Of(c).Name)))
            list.Add(Mark.Start, "columns", $"The columns must be {string.Join(", ", Columns.Select(c => EnvironmentProfiles.Of(c).Name))}.");
        ImmutableArray<PolicyCase> cases = list.Any ? []
            : [.. new RawReader((RawMap)root!).List("cases").OfType<RawMap>().Select((c, i) => Of(c, i, list))];
        problems = list.Any ? list.ToList() : [];
        return list.Any ? null : cases;
    }

    private static PolicyCase Of(RawMap row, int index, ProblemList problems)
    {
        var read = new RawReader(row);
        var at = UsualTime;
        if (read.Text("at") is { } moment
            && !DateTimeOffset.TryParse(moment, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out at))
            problems.Add(row["at"]!.Mark, $"cases[{index}].at",
                $"{moment} is not a valid timestamp. Use a format such as 2026-12-18T15:00:00+01:00.");
        foreach (var host in read.List("on").OfType<RawMap>().Where(h => h["name"] is not RawScalar))
            problems.Add(host.Mark, $"cases[{index}].on", "Each host requires a name.");
        return new PolicyCase(row, at);
    }
}
