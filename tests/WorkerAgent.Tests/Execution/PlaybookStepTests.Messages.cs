using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// The output and the host results contain what ansible-playbook itself would report.
public sealed partial class PlaybookStepTests
{
    [SshHostsFact]
    public async Task Playbook_FatalErrorAfterFirstTask_ReportsItForEachHost()
    {
        const string Play = """
            - {hosts: web-1, gather_facts: false, tasks: [{debug: {msg: done}}]}
            - {hosts: "{{ missing }}", gather_facts: false}
            """;

        var (result, observer) = await RunPlaybookAsync(Play, ["site.yml"]);

        var (started, waiting) = (GetResult(observer, "web-1"), GetResult(observer, "web-2"));
        (result.Outcome, started.Outcome, waiting.Outcome).ShouldBe((StepOutcome.Failed, StepOutcome.Failed, StepOutcome.NotRun), result.Detail);
        started.Detail.ShouldNotBeNull().ShouldContain("'missing' is undefined");
        waiting.Detail.ShouldBe("the process exited before it reached web-2: " + started.Detail);
    }

    [SshHostsFact]
    public async Task Playbook_Invalid_ReportsErrorWithoutSourceExcerpt()
    {
        var (result, _) = await RunPlaybookAsync("- hosts: all\n  tasks:\n    - name: Both\n      ping:\n      raw: id\n", ["site.yml"]);

        result.Detail.ShouldEndWith("site.yml:3:7: conflicting action statements: ping, raw");
    }

    [SshHostsFact]
    public async Task Playbook_DebugTask_PrintsEveryValueType()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              vars: {enabled: false, count: 0, pending: [], cmd: {start: run}}
              tasks: [{debug: {var: enabled}}, {debug: {var: count}}, {debug: {var: pending}}, {debug: {var: cmd}}]
            """;

        var (_, observer) = await RunPlaybookAsync(Play, ["site.yml"], [hostFixture.CreatePlannedWebHosts()[0]]);

        observer.GetText("stdout").Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(line => !line.StartsWith("ok", StringComparison.Ordinal)).ShouldBe(["false", "0", "[]", "{", "\"start\": \"run\"", "}"]);
    }

    [SshHostsFact]
    public async Task Preview_NewFile_ShowsItsPath()
    {
        const string Play = "[{hosts: all, gather_facts: false, tasks: [{template: {src: new.j2, dest: /tmp/new-file}}]}]";

        var (output, _) = await RunPreviewAsync(Play, CreateFolder(("new.j2", "text\n")));

        output.ShouldContain("+++ after: /tmp/new-file\n");
    }
}
