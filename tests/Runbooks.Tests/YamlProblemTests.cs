using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests that YAML syntax errors report their location and how to fix them.</summary>
public sealed class YamlProblemTests
{
    private const string RunbookHeader = "runbook_id: rb-a\ntitle: t\nenvironments: [dev]\nsteps:\n";

    [Theory]
    [InlineData(RunbookHeader + "\t- name: x\n", 5, 1, "indented with a tab")]
    [InlineData(RunbookHeader + "  - name: x\n  \tcommand: [ls]\n", 6, 3, "indented with a tab")]
    [InlineData(RunbookHeader + "  - name: x\n    command: [curl, -H, Authorization: Bearer x]\n", 6, 25, "write \"Authorization: Bearer x\" in quotes")]
    [InlineData("runbook_id: rb-a\ntitle: Restart: now\n", 2, 15, "add quotes: \"Restart: now\"")]
    [InlineData("runbook_id: rb-a\ntitle: @home\n", 2, 8, "cannot start with @")]
    [InlineData("runbook_id: rb-a\ntitle: \"home\nsteps: []\n", 2, 8, "not closed")]
    [InlineData(RunbookHeader + "  - name: x\n    command: [ls, -l\n  - name: y\n", 7, 3, "not closed")]
    [InlineData("runbook_id: rb-a\ntitle:\u00A0t\nsteps: []\n", 2, 7, "non-breaking space")]
    [InlineData(RunbookHeader + "  - name: x\n    command: [echo, \u201Chi\u201D]\n", 6, 21, "typographic quotes")]
    [InlineData("```yaml\nrunbook_id: rb-a\n```\n", 1, 2, "lines that contain ```")]
    [InlineData(RunbookHeader + "  - name: x\n   command: [ls]\n", 6, 4, "have the same indentation")]
    public void Load_InvalidYaml_ReportsLocationAndFix(string text, int line, int column, string message)
    {
        var problem = RunbookLoader.Load(text).Problems[0];
        (problem.Line, problem.Column).ShouldBe((line, column), problem.Message);
        problem.Message.ShouldContain(message);
    }
}
