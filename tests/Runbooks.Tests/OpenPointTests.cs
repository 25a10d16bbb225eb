using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class OpenPointTests
{
    private const string Yaml = """
        runbook_id: rb-x
        title: X
        open_points:
          - "strategy: node-first (job.yaml:9): write one script."
        steps:
          - name: "TO DO: Deploy"
            open_points: [the module template (site.yml:4)]
            command: ["false"]
        """;

    [Fact]
    public void Load_OpenPointInRunbookOrStep_ReportsLine() =>
        RunbookLoader.Load(Yaml).Problems.Select(p => $"{p.Code} {p.Line} {p.Path}: {p.Message}").ShouldMentionEach(
            "open_point 4 open_points[0] ... strategy: node-first (job.yaml:9): write one script",
            "open_point 7 steps[0].open_points[0] ... the module template (site.yml:4)");

    [Fact]
    public void Load_OpenPointInGroup_ReportsLine() =>
        RunbookLoader.Load("""
            runbook_id: rb-x
            title: X
            steps:
              - name: One host after the other
                hosts: role=web
                steps:
                  - {name: Stop, command: [uptime]}
                  - name: "TO DO: Deploy"
                    open_points: ["@node.name@ (job.yaml:9)"]
                    command: ["false"]
            """).Problems.Select(p => $"{p.Code} {p.Line} {p.Path}").ShouldBe(["open_point 9 steps[0].steps[1].open_points[0]"]);

    [Theory]
    [InlineData("open_points: []")]
    [InlineData("open_points:")]
    [InlineData("owner: sre")]
    public void Load_NoOpenPoints_ReportsNoProblems(string field) =>
        LoadWithField(field).Problems.ShouldBeEmpty();

    [Theory]
    [InlineData("open_points: later", "Must be a list, not text.")]
    [InlineData("open_points: [{a: 1}]", "Must be text, not a mapping.")]
    public void Load_MalformedOpenPoints_ReportsProblem(string field, string problem) =>
        LoadWithField(field).Problems.Single().Message.ShouldBe(problem);

    private static RunbookLoadResult LoadWithField(string field) =>
        RunbookLoader.Load($"runbook_id: rb-x\ntitle: X\n{field}\nsteps:\n  - {{name: A, command: [uptime]}}\n");
}
