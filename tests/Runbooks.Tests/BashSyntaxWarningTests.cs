using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class BashSyntaxWarningTests
{
    [Theory]
    [InlineData("{command: \"#!/bin/sh\\nls /a &>/dev/null && rm /b\"}", "steps[0].command")]
    [InlineData("{command: 'ls /a &>/dev/null && rm /b'}", "")]
    [InlineData("{command: [df], rollback: {command: \"#!/bin/sh\\ncp /b{.bak,}\"}}", "steps[0].rollback.command")]
    [InlineData("{command: [df], preview: {command: \"#!/bin/sh\\ndiff <(ls) /b\"}}", "steps[0].preview.command")]
    [InlineData("{hosts: role=web, steps: [{command: \"#!/bin/sh\\n[[ -f /a ]]\"}]}", "steps[0].steps[0].command")]
    [InlineData("{command: \"#!/bin/bash\\nls &>/dev/null\"}", "")]
    [InlineData("{command: 'echo \"&>\" | cat'}", "")]
    [InlineData("{database: shop, sql: 'select a &> b from t'}", "")]
    public void FindBashSyntax_Step_WarnsOnlyAboutShScripts(string step, string path) =>
        string.Concat(RunbookLoader.FindBashSyntax($"steps: [{step}]", RunbookFormat.Yaml).Select(warning => warning.Path)).ShouldBe(path);

    [Fact]
    public void FindBashSyntax_Markdown_PointsAtTheShScriptAndKeepsItValid()
    {
        const string Page = "---\nrunbook: {id: rb-a}\n---\n# A\n\n```sh\n#!/bin/sh\nls &>/dev/null\n```\n\n```sh\ndf &>/dev/null\n```\n";

        RunbookLoader.FindBashSyntax(Page, RunbookFormat.Markdown).ShouldHaveSingleItem().Line.ShouldBe(7);
        RunbookLoader.Load(Page, RunbookFormat.Markdown).Problems.ShouldBeEmpty();
    }
}
