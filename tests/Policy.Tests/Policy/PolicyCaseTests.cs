using Cavra.Actors.Policy.Cases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Runs every row of <c>policies/cases.yaml</c>, the table that the built-in evaluator shares with other policy evaluators.</summary>
public sealed class PolicyCaseTests
{
    private static readonly PolicyCase[] Rows = ParseCases(File.ReadAllText(RepositoryPaths.GetPath("policies", "cases.yaml")));

    public static TheoryData<int, string> GetCases()
    {
        var data = new TheoryData<int, string>();
        for (var i = 0; i < Rows.Length; i++)
            data.Add(i, Rows[i].Command);
        return data;
    }

    [Fact]
    public void CasesFile_RowCount_Exceeds150() => (Rows.Length * PolicyCaseParser.Columns.Length).ShouldBeGreaterThan(600);

    [Theory]
    [MemberData(nameof(GetCases))]
    public void Evaluate_EachCase_ReturnsExpectedVerdicts(int row, string command)
    {
        foreach (var (profile, verdict) in PolicyCaseParser.Columns.Zip(Rows[row].ExpectedVerdicts))
        {
            var result = Rows[row].Evaluate(profile, PolicyData.Default);

            result.DescribeMismatch(Rows[row], verdict).ShouldBeNull($"line {Rows[row].Line}: {profile}: {command}");
            result.Decision.Reason.ShouldEndWith(".");
            result.Decision.Revision.ShouldBe(PolicyData.Default.Revision);
        }
    }

    [Fact]
    public void Evaluate_CaseWithRequesterHostsOrTime_AppliesRequirements()
    {
        var data = PolicyData.Load(
            """
            version: 1
            trusted_folders: [/bin]
            shell_builtins: [echo]
            allow: [{programs: [systemctl]}]
            rules: []
            requirements:
              - {id: team, when: "hosts.exists(h, h.team == 'payments')", approval: 2 of payments}
              - {id: friday, when: "now.weekday == 'friday'", deny: No changes today}
              - {id: agents, when: "requester.kind == 'agent'", deny: Agents change nothing}
            """,
            out _)!;
        var rows = ParseCases("""
            version: 1
            cases:
              - {command: [systemctl, restart, nginx], on: [{name: pay-1, team: payments}], verdicts: [approval, approval, approval, approval], approval: 2 of payments}
              - {command: [systemctl, restart, nginx], on: [{name: web-1, team: web}], verdicts: [allow, allow, allow, allow]}
              - {command: [systemctl, restart, nginx], at: "2026-12-18T09:00:00Z", verdicts: [deny, deny, deny, deny], rule: requirement.friday}
              - {command: [systemctl, restart, nginx], requester: {kind: agent}, verdicts: [deny, deny, deny, deny], rule: requirement.agents}
            """);

        foreach (var row in rows)
            foreach (var (profile, verdict) in PolicyCaseParser.Columns.Zip(row.ExpectedVerdicts))
                row.Evaluate(profile, data).DescribeMismatch(row, verdict).ShouldBeNull($"line {row.Line}: {profile}");
        rows[0].Evaluate(EnvironmentProfile.DevFlex, PolicyData.Default).DescribeMismatch(rows[0], "approval").ShouldNotBeNull();
    }

    [Theory]
    [InlineData("cases: [{command: [ls], verdicts: [allow, allow, allow]}]", "cases[0].verdicts")]
    [InlineData("cases: [{command: [ls], verdicts: [allow, allow, allow, yes]}]", "cases[0].verdicts[3]")]
    [InlineData("cases: [{command: [ls], at: soon, verdicts: [allow, allow, allow, deny]}]", "cases[0].at")]
    [InlineData("columns: [prod, dev, test, staging]\ncases: []", "columns")]
    public void Parse_InvalidCases_ReportsPath(string text, string path)
    {
        PolicyCaseParser.Parse("version: 1\n" + text, out var problems).ShouldBeNull();
        problems.ShouldContain(p => p.Path == path);
    }

    private static PolicyCase[] ParseCases(string text) =>
        [.. PolicyCaseParser.Parse(text, out var problems) ?? throw new InvalidOperationException(string.Join('\n', problems))];
}

internal static class ProblemListAssertions
{
    public static void ThrowIfHasProblems(this RunbookProblemCollector problems)
    {
        if (problems.HasProblems)
            throw new InvalidOperationException(string.Join("\n", problems.ToSortedList()));
    }
}
