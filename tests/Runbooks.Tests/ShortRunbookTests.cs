using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests the fields that an author can omit.</summary>
public sealed class ShortRunbookTests
{
    [Theory]
    [InlineData("hosts: role=web\nsteps: [{command: uptime}]",
        "steps: [{name: uptime, hosts: role=web, command: uptime, shell: true}]")]
    [InlineData("runbook_id: check-web\nprechecks: [{command: df}]\nsteps: [{command: [ls, /]}]\npostchecks: [{command: df}]",
        "prechecks: [{name: df, command: df, shell: true}]\nsteps: [{name: ls /, command: [ls, /]}]\npostchecks: [{name: df, command: df, shell: true}]")]
    [InlineData("steps: [{command: touch a, rollback: {command: rm a}, preview: {command: ls}}]",
        "steps: [{name: touch a, command: touch a, shell: true, rollback: {command: rm a, shell: true}, preview: {command: ls, shell: true}}]")]
    [InlineData("hosts: all\nbecome: root\nsteps: [{steps: [{command: id}]}]",
        "steps: [{name: Rolling update, hosts: all, steps: [{name: id, command: id, shell: true, become: root}]}]")]
    public void Load_ShortForm_IsStoredLikeItsLongForm(string shortForm, string longForm) =>
        CanonicalRunbookSerializer.ToJson(Load(shortForm))
            .ShouldBe(CanonicalRunbookSerializer.ToJson(RunbookSamples.LoadValid("runbook_id: rb-check-web\ntitle: Check web\n" + longForm)));

    [Fact]
    public void Load_RunbookLevelBecome_AppliesToStepsOnHostsAndTheirRollbacks()
    {
        var steps = Load("""
            hosts: role=web
            become: root
            steps:
              - {command: touch a, rollback: {command: rm a}}
              - {command: id, become: app}
              - {command: id, connector: command}
              - {ask: Call the owner.}
            """).Steps;

        steps.Select(s => s.Become).ShouldBe(["root", "app", null, null]);
        steps[0].Rollback!.Become.ShouldBe("root");
    }

    [Theory]
    [InlineData("command: \"#!/bin/bash\\nset -eu\\n# look\\ndf\\t-h\\nfree\"", "df -h ...")]
    [InlineData("command: 'ls {{inputs.path}}'", "ls {{inputs.path}}")]
    [InlineData("command: 'ls /a-long-directory-name/a-long-directory-name/a-long-directory-name/x/{{inputs.path}}'",
        "ls /a-long-directory-name/a-long-directory-name/a-long-directory-name/x/ ...")]
    [InlineData("command: '# nothing'", "Step")]
    [InlineData("ask: Call the owner.", "Call the owner.")]
    public void Load_StepWithoutName_IsNamedAfterItsContent(string step, string name) =>
        Load($"inputs: [{{name: path}}]\nsteps:\n  - {step}").Steps[0].Name.ShouldBe(name);

    [Theory]
    [InlineData("steps: [{command: id, shell: false}]", "steps[0].command")]
    [InlineData("steps: [{command: select 1, connector: sql}]", "steps[0].command")]
    [InlineData("become: root\nsteps: [{command: id}]", "become")]
    [InlineData("runbook_id: rb-\nsteps: [{command: id}]", "runbook_id")]
    [InlineData("runbook_id: a b\nsteps: [{command: id}]", "runbook_id")]
    [InlineData("inputs: [{name: a}]\nsteps: [{command: 'eval {{inputs.a}}'}]", "steps[0].command")]
    public void Load_InvalidShortForm_ReportsTheField(string yaml, string path) =>
        RunbookLoader.Load(yaml, defaultId: "rb-a").Problems.Select(p => p.Path).ShouldContain(path);

    [Fact]
    public void Load_NoIdAndNoFileName_SaysWhatToAdd() =>
        RunbookLoader.Load("steps: [{command: id}]").Problems.ShouldHaveSingleItem().Message.ShouldContain("runbook_id: restart-web");

    [Theory]
    [InlineData("runbook:", "rb-page")]
    [InlineData("runbook: {hosts: web-1}", "rb-page")]
    [InlineData("runbook: {id: disk}", "rb-disk")]
    [InlineData("name: skill\nrunbook: {}", "rb-skill")]
    public void Load_MarkdownWithoutPrefixOrId_GetsAnId(string frontMatter, string id) =>
        RunbookLoader.Load($"---\n{frontMatter}\n---\n\n```sh\ndf\n```\n", RunbookFormat.Markdown, defaultId: "rb-page").Runbook
            .ShouldNotBeNull().RunbookId.ShouldBe(id);

    [Fact]
    public void ReadUsedRunbookIds_WithoutPrefix_AddsIt() =>
        RunbookLoader.ReadUsedRunbookIds("steps: [{use: a}, {use: rb-b}]").ShouldBe(["rb-a", "rb-b"]);

    [Theory]
    [InlineData("ops/restart.yaml", "rb-restart")]
    [InlineData("rb-restart.yml", "rb-restart")]
    [InlineData("Restart web (old).md", "rb-Restart-web-old")]
    [InlineData("_v1.2.json", "rb-v1.2")]
    [InlineData("skills/disk-full/SKILL.md", "rb-disk-full")]
    [InlineData("再起動.yaml", null)]
    public void FromFilePath_FileName_BecomesAnId(string path, string? id) => RunbookIds.FromFilePath(path).ShouldBe(id);

    [Theory]
    [InlineData("steps: [{command: uptime}]", true)]
    [InlineData("hosts: all\nsteps: [{comand: uptime}]", true)]
    [InlineData("steps: [{label: Test, command: make}]", false)]
    [InlineData("steps: [{name: gcr.io/cloud-builders/docker, args: [build]}]", false)]
    [InlineData("trigger: [main]\nsteps: [{script: make}]", false)]
    [InlineData("steps: [wash, dry]", false)]
    public void IsRunbook_FileWithoutId_IsToldFromOtherFiles(string yaml, bool isRunbook) =>
        UnnamedRunbookDetector.IsRunbook(yaml, RunbookFormat.Yaml).ShouldBe(isRunbook);

    private static Runbook Load(string yaml)
    {
        var loaded = RunbookLoader.Load(yaml, defaultId: "rb-check-web");
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }
}
