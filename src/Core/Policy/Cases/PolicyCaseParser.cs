using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Cases;

/// <summary>
/// Parses files of policy test cases, such as <c>policies/cases.yaml</c>, which list the expected verdicts for commands and changes.
/// </summary>
public static class PolicyCaseParser
{
    /// <summary>The profiles in which each test case is evaluated, in the same order as its verdicts.</summary>
    public static readonly ImmutableArray<EnvironmentProfile> Columns =
        [EnvironmentProfile.DevFlex, EnvironmentProfile.StagingStandard, EnvironmentProfile.ProdStandard, EnvironmentProfile.ProdCritical];

    // A test case without an `at` field is evaluated on a Wednesday at noon.
    private static readonly DateTimeOffset DefaultRequestTime = new(2026, 1, 7, 12, 0, 0, TimeSpan.Zero);

    private static readonly ValueShape WordListShape = new ListShape("A list of strings.", new CommandArgumentShape("A string.", 20_000), 0, 200);

    private static readonly ObjectShape CaseShape = new("A test case.",
        new FieldShape("command", new UnionShape(
            "The command as a list of arguments, or as a script if the step sets shell: true.", WordListShape,
            new TextShape("A script.", 20_000, Multiline: true)), true),
        new FieldShape("verdicts", new ListShape("The expected policy decisions, one for each environment profile listed in "
            + "columns.", new ChoiceShape(
            "The expected policy verdict.", "allow", "approval", "keys", "deny"), 4, 4), true),
        new FieldShape("rule", new TextShape("A rule that is expected to match.", 128)),
        new FieldShape("approval", new TextShape("The expected approval requirement, such as 2 of sre. Applies to environment profiles "
            + "that require approval.", 500)),
        new FieldShape("blast_radius", new ChoiceShape("The step's blast radius.", "low", "medium", "high")),
        new FieldShape("destructive", new BooleanShape("Whether the step is marked destructive.")),
        new FieldShape("irreversible", new BooleanShape("Whether the step is irreversible.")),
        new FieldShape("hosts", new BooleanShape("Whether the step runs on inventory hosts.")),
        new FieldShape("as", new TextShape("The user that the step runs as on its hosts.", 64)),
        new FieldShape("network", WordListShape),
        new FieldShape("on", new ListShape(
            "The step's hosts, each with a name and labels.", new DictionaryShape("A host.", new TextShape("A value.", 256), 64), 1, 100)),
        new FieldShape("requester", new ObjectShape("The requester of the run.",
            new FieldShape("name", new TextShape("The requester's name.", 256)),
            new FieldShape("kind", new ChoiceShape("The type of requester.", "person", "account", "agent", "schedule", "hook")),
            new FieldShape("groups", WordListShape))),
        new FieldShape("ticket", new TextShape("The ticket ID.", 128)),
        new FieldShape("at", new TextShape("The time of the request, such as 2026-12-18T15:00:00+01:00.", 40)));

    private static readonly ObjectShape FileShape = new("Cases.",
        new FieldShape("version", new IntegerShape("The file format version.", 1, 1), true),
        new FieldShape("columns", new ListShape(
            "The environment profiles to test, in the same order as each test case's verdicts.", new TextShape(
                "An environment profile.", 64), 4, 4, Unique: true)),
        new FieldShape("cases", new ListShape("The test cases.", CaseShape, 0, 5000), true));

    /// <summary>Parses a file of test cases. Returns null and reports the problems if the file is invalid.</summary>
    public static ImmutableArray<PolicyCase>? Parse(string text, out IReadOnlyList<RunbookProblem> problems)
    {
        var problemList = new RunbookProblemCollector();
        if (Encoding.UTF8.GetByteCount(text) > RunbookDocumentLimits.MaxBytes)
            problemList.Add(SourcePosition.Start, "", $"The file is larger than {RunbookDocumentLimits.MaxBytes} bytes.");
        var root = problemList.HasProblems ? null : RunbookDialect.ReadYaml(text, problemList);
        if (root is not null)
            new ShapeValidator(problemList).ValidateNode(root, FileShape, "");
        if (!problemList.HasProblems && new RawMapReader((RawMap)root!).GetStringList("columns") is { IsEmpty: false } columns
            && !columns.SequenceEqual(Columns.Select(c => EnvironmentProfileCatalog.GetRules(c).Name)))
            problemList.Add(SourcePosition.Start, "columns",
                $"The columns must be {string.Join(", ", Columns.Select(c => EnvironmentProfileCatalog.GetRules(c).Name))}.");
        ImmutableArray<PolicyCase> cases = problemList.HasProblems ? []
            : [.. new RawMapReader((RawMap)root!).GetList("cases").OfType<RawMap>().Select((c, i) => ParseCase(c, i, problemList))];
        problems = problemList.HasProblems ? problemList.ToSortedList() : [];
        return problemList.HasProblems ? null : cases;
    }

    private static PolicyCase ParseCase(RawMap row, int index, RunbookProblemCollector problems)
    {
        var reader = new RawMapReader(row);
        var requestTime = DefaultRequestTime;
        if (reader.GetString("at") is { } timestamp
            && !DateTimeOffset.TryParse(timestamp, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out requestTime))
            problems.Add(row["at"]!.Mark, $"cases[{index}].at",
                $"{timestamp} is not a valid timestamp. Use a format such as 2026-12-18T15:00:00+01:00.");
        foreach (var host in reader.GetList("on").OfType<RawMap>().Where(h => h["name"] is not RawScalar))
            problems.Add(host.Mark, $"cases[{index}].on", "Each host requires a name.");
        return new PolicyCase(row, requestTime);
    }
}
