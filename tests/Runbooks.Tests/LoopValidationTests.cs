using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Tests;

public class LoopValidationTests
{
    private const string Read = "{id: a, command: [cat, '{{item}}'], outputs: [{name: v}]}";

    [Theory]
    [InlineData("{for_each: [a], steps: [{for_each: [b], command: [echo, '{{item}}']}]}", "Loops do not nest")]
    [InlineData("{for_each: [a], steps: [{command: [echo, '{{item}}'], always: true}]}", "cannot have `always`")]
    [InlineData("{for_each: [a], steps: [" + Read + "]}, {command: [echo, '{{steps.a.v}}']}", "inside a loop")]
    [InlineData("{for_each: [a], steps: [" + Read + ", {command: [id], rollback: {command: [echo, '{{steps.a.v}}']}}]}", "each item")]
    [InlineData("{command: [ls], cwd: '/srv/{{inputs.missing}}'}", "missing")]
    [InlineData("{command: [ls], when: \"item == 'a'\"}", "Only a step of a loop")]
    [InlineData("{for_each: '{{inputs.names}}', command: [psql, -c, 'drop table {{item}}']}", "the value of {{item}}")]
    [InlineData("{command: [ls], cwd: '/srv/{{item}}'}", "{{item}}")]
    [InlineData("{command: [ls], cwd: '/srv/{{inputs.names}}'}", "is a list")]
    [InlineData("{command: [ls], expect: {stdout_matches: 'v{{inputs.name}}'}}", "is not filled in under `expect`")]
    [InlineData("{id: a, command: [ls], outputs: [{name: v, pattern: 'v{{inputs.name}}'}]}", "is not filled in under `pattern`")]
    [InlineData("{id: a, command: [ls], outputs: [{name: v, type: list, grant: {pattern: a}}]}", "max_items")]
    [InlineData("{id: a, command: [ls], outputs: [{name: v, grant: {pattern: 'a)|(b'}}]}", "regular expression")]
    public void Runbook_ThatCouldNotRunAsWritten_IsRefused(string steps, string problem) =>
        string.Join('\n', Load(steps).Problems.Select(found => found.Message)).ShouldContain(problem);

    [Theory]
    [InlineData("{for_each: '{{inputs.names}}', on_failure: continue_then_fail, steps: [" + Read + ", {command: [echo, '{{steps.a.v}}']}]}")]
    [InlineData("{id: a, command: [ls], outputs: [{name: v, grant: {pattern: '/.*'}}]}, {command: [ls], cwd: '{{steps.a.v}}/{{inputs.name}}'}")]
    [InlineData("{for_each: [a], steps: [{database: shop, sql: 'DELETE FROM t WHERE a = {{item}}', max_rows: 5}]}")]
    [InlineData("{for_each: [a], when: \"item != 'b'\", command: [echo, '{{item}}']}")]
    [InlineData("{command: [test, -e, /srv/ready], retry: {max_attempts: 300, backoff: 1s}}")]
    public void LoopsAndLongPolling_AreStoredWithoutLoss(string steps)
    {
        var loaded = Load(steps);

        loaded.Problems.ShouldBeEmpty();
        var json = CanonicalRunbookSerializer.ToJson(loaded.Runbook!);
        CanonicalRunbookSerializer.ToJson(RunbookLoader.LoadStored(json).Runbook!).ShouldBe(json);
    }

    [Theory]
    [InlineData(@"#!/bin/sh\n/srv/export {{item}}\n/srv/import", true)]
    [InlineData(@"/srv/export {{item}}\n/srv/import", false)]
    [InlineData(@"#!/bin/sh\nset -eu\n/srv/export {{item}}\n/srv/import", false)]
    [InlineData(@"#!/bin/sh\n/srv/export {{item}} &&\n/srv/import", false)]
    [InlineData(@"#!/bin/sh\n# Export\n/srv/export \\\n{{item}}", false)]
    public void LoopedScript_ThatCanHideAFailure_GetsAWarning(string script, bool warns)
    {
        var text = $"steps: [{{command: \"{script}\"}}, {{for_each: [a], steps: [{{command: \"{script}\"}}]}}]";

        RunbookLoader.FindHiddenFailures(text, RunbookFormat.Yaml).Select(found => found.Path).ShouldBe(warns ? ["steps[1].steps[0].command"] : []);
    }

    [Fact]
    public void WrittenListOfPlainWords_CanBePartOfCode() =>
        Load("{for_each: [alpha, beta], command: [sed, -i, '/{{item}}/d', /srv/list]}").Problems.ShouldBeEmpty();

    private static RunbookLoadResult Load(string steps) =>
        RunbookLoader.Load($"runbook_id: rb-test\ninputs: [{{name: name}}, {{name: names, type: list}}]\nsteps: [{steps}]");
}
