using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class BashSyntaxWarningTests
{
    [Theory]
    [InlineData("{command: 'ls /a &>/dev/null && rm /b'}", "steps[0].command")]
    [InlineData("{command: [df], rollback: {command: 'cp /b{.bak,}'}}", "steps[0].rollback.command")]
    [InlineData("{command: [df], preview: {command: 'diff <(ls) /b'}}", "steps[0].preview.command")]
    [InlineData("{hosts: role=web, steps: [{command: '[[ -f /a ]]'}]}", "steps[0].steps[0].command")]
    [InlineData("{command: \"#!/bin/bash\\nls &>/dev/null\"}", "")]
    [InlineData("{command: 'echo \"&>\" | cat'}", "")]
    [InlineData("{database: shop, sql: 'select a &> b from t'}", "")]
    public void FindBashSyntax_Step_WarnsOnlyAboutShScripts(string step, string path) =>
        string.Concat(RunbookLoader.FindBashSyntax($"steps: [{step}]", RunbookFormat.Yaml).Select(warning => warning.Path)).ShouldBe(path);

    [Fact]
    public void FindBashSyntax_Markdown_PointsAtTheShBlockAndKeepsItValid()
    {
        const string Page = "---\nrunbook: {id: rb-a}\n---\n# A\n\n```sh\nls &>/dev/null\n```\n\n```bash\ndf &>/dev/null\n```\n";

        RunbookLoader.FindBashSyntax(Page, RunbookFormat.Markdown).ShouldHaveSingleItem().Line.ShouldBe(7);
        RunbookLoader.Load(Page, RunbookFormat.Markdown).Problems.ShouldBeEmpty();
    }
}
