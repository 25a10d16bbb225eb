using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests investigations of a ticket, in which each command runs as a child session. See docs/guides/investigations.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class InvestigationTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/investigations";
    private const string Runs = "/api/v1/executions";

    [Fact]
    public async Task Opened_IsJoinedByTheNext_AndHasBothPeople()
    {
        var tenant = fixture.NewTenant();
        var (investigation, _) = await Open(tenant, page: "# Disk\npassword=hunter2-and-more\n");

        var joined = await tenant.As("tom", "operator").Post(Path, new { ticket_id = "INC-1" });

        joined.Status.ShouldBe(200, joined.Text);
        joined["investigation_id"].GetInt64().ShouldBe(investigation);
        joined["people"].EnumerateArray().Select(p => p.GetString()).ShouldBe(["otto", "tom"]);
        joined["page"].GetString().ShouldBe("# Disk\npassword=***\n", "I7: a secret on a page is masked before it is stored");
        (await tenant.Viewer.Get($"{Path}?ticket_id=INC-1&state=open"))["items"].EnumerateArray().ShouldHaveSingleItem()
            .TryGetProperty("page", out _).ShouldBeFalse("lists leave the texts out");
    }

    [Fact]
    public async Task SeveralCommands_RunAtOnce_BesideARunOfTheSameTicket()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        var (investigation, commands) = await Open(tenant);

        var first = await tenant.Operator.Post(commands, new { command = "touch /srv/a" });
        var second = await tenant.As("tom", "operator").Post(commands, new { command = "touch /srv/b", reason = "to see" });
        var run = await tenant.Operator.Post(Runs, new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" });
        var again = await tenant.Operator.Post(Runs, new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" });

        new[] { first.Status, second.Status, run.Status }.ShouldBe([201, 201, 201], first.Text + second.Text + run.Text);
        again.ShouldBeProblem(409, "ticket_busy")["session_id"].GetInt64().ShouldBe(run["session_id"].GetInt64());
        (first["runbook_id"].GetString(), first["parent_id"].GetInt64(), first["ticket_id"].GetString()).ShouldBe(("command", investigation, "INC-1"));
        var below = await tenant.Viewer.Get($"{Runs}?parent_id={investigation}");
        below["items"].EnumerateArray().Select(r => r.GetProperty("session_id").GetInt64())
            .ShouldBe([second["session_id"].GetInt64(), first["session_id"].GetInt64()]);
        below["items"][0].GetProperty("parent_id").GetInt64().ShouldBe(investigation);
    }

    [Fact]
    public async Task CommandThatReads_AsksNobody_OneThatChanges_WaitsForAPerson()
    {
        var tenant = fixture.NewTenant();
        var (_, commands) = await Open(tenant);

        var look = await tenant.Operator.Post(commands + "/preview", new { command = "df -h /data | sort" });
        var change = await tenant.Operator.Post(commands + "/preview", new { command = "touch '/srv/a b'" });

        look["steps"][0].GetProperty("gate").GetProperty("automatic").GetBoolean().ShouldBeTrue(look.Text);
        look["steps"][0].GetProperty("command").GetString().ShouldBe("set -eu\ndf -h /data | sort");
        change["steps"][0].GetProperty("gate").GetProperty("automatic").GetBoolean().ShouldBeFalse(change.Text);
        change["steps"][0].GetProperty("command").EnumerateArray().Select(w => w.GetString()).ShouldBe(["touch", "/srv/a b"]);
        (await tenant.Viewer.Get(Runs))["items"].GetArrayLength().ShouldBe(0, "a preview makes nothing");
    }

    [Fact]
    public async Task BadInput_IsSaidByField()
    {
        var tenant = fixture.NewTenant();
        (await tenant.Operator.Post(Path, new { ticket_id = "INC-1" })).ShouldName("environment_profile");
        (await tenant.Viewer.Post(Path, new { ticket_id = "INC-1", environment_profile = "dev-flex" })).ShouldBeProblem(403, "forbidden");
        var (investigation, commands) = await Open(tenant);

        (await tenant.Operator.Post(Path, new { ticket_id = "INC-1", environment_profile = "prod-standard" })).ShouldName("environment_profile");
        (await tenant.Operator.Post(commands, new { })).ShouldName("command");
        (await tenant.Operator.Post(commands, new { command = "ls", runbook_id = "rb-x" })).ShouldName("command");
        (await tenant.Operator.Post(commands, new { command = "kubectl logs <pod>" })).ShouldName("command");
        (await tenant.Operator.Post(commands, new { command = "ls {{inputs.x}}" })).ShouldName("command");
        (await tenant.Operator.Post(commands, new { command = "ls", timeout = "soon" })).ShouldName("timeout");
        (await tenant.Operator.Post(commands, new { command = "ls", rollback = "ls", no_rollback = "x" })).ShouldName("no_rollback");
        (await tenant.Operator.Post(commands, new { command = "ls", confidence_score = 1 })).ShouldName("confidence_score");
        (await tenant.Operator.Post(commands, new { command = "ls", hosts = new[] { "nowhere" } })).ShouldBeProblem(422, "hosts_invalid");
        (await tenant.Operator.Post($"{Path}/999999/commands", new { command = "ls" })).ShouldBeProblem(404, "not_found");
        (await fixture.NewTenant().Operator.Get($"{Path}/{investigation}")).ShouldBeProblem(404, "not_found");
        (await tenant.Viewer.Get(Runs))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Closed_TakesNoMoreCommands_AndIsClosedOnlyWhenAllHaveEnded()
    {
        var tenant = fixture.NewTenant();
        var (investigation, commands) = await Open(tenant);
        var waiting = (await tenant.Operator.Post(commands, new { command = "touch /srv/a" }))["session_id"].GetInt64();

        (await tenant.Operator.Post($"{Path}/{investigation}/close", new { outcome = "done" })).ShouldBeProblem(409, "commands_running");
        await tenant.Operator.Post($"{Runs}/{waiting}/cancel", new { reason = "not needed" });
        var closed = await tenant.Operator.Post($"{Path}/{investigation}/close", new { outcome = "done" });

        closed.Status.ShouldBe(200, closed.Text);
        (closed["closed_by"].GetString(), closed["outcome"].GetString()).ShouldBe(("otto", "done"));
        (await tenant.Operator.Post(commands, new { command = "ls" })).ShouldBeProblem(409, "investigation_closed");
        (await tenant.Operator.Post($"{Path}/{investigation}/close", new { outcome = "again" })).ShouldBeProblem(409, "investigation_closed");
        (await Open(tenant)).Investigation.ShouldNotBe(investigation, "the ticket may be looked into again");
    }

    [Fact]
    public async Task Evidence_IsOneFile_WithAllCommandsAndWhatWasSaid()
    {
        var tenant = fixture.NewTenant();
        var (investigation, commands) = await Open(tenant);
        var run = (await tenant.Operator.Post(commands, new { command = "touch /srv/a" }))["session_id"].GetInt64();
        (await tenant.Operator.Post($"{Path}/{investigation}/comments", new { text = "old logs fill the disk" })).Status.ShouldBe(201);

        var bytes = await tenant.Operator.Http.GetByteArrayAsync($"{Path}/{investigation}/evidence");

        using var key = EvidencePublicKey.FromPem((await tenant.Viewer.Get("/api/v1/keys"))["keys"][0].GetProperty("pem").GetString()!);
        using var file = new MemoryStream(bytes);
        var result = EvidenceVerifier.Verify(file, [key], []);
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Archive!.Runs.Select(r => r.SessionId).ShouldBe([run]);
        result.Archive.Investigation!.TicketId.ShouldBe("INC-1");
        result.Archive.Comments!.Select(c => c.Text).ShouldBe(["old logs fill the disk"]);
    }

    [Fact]
    public async Task Draft_HasWhatWasDoneAndSaid()
    {
        var tenant = fixture.NewTenant();
        var (investigation, commands) = await Open(tenant, page: "# Disk\n\n```sh\ndf -h <mount>\n```\n");
        var run = (await tenant.Operator.Post(commands, new { command = "touch '/srv/a b'", rollback = "rm '/srv/a b'" }))["session_id"].GetInt64();
        await tenant.Operator.Post($"{Path}/{investigation}/comments", new { text = "old logs fill the disk" });
        await tenant.Operator.Post($"{Runs}/{run}/cancel", new { reason = "not needed" });

        var draft = await tenant.Operator.Get($"{Path}/{investigation}/draft");
        var findings = await tenant.Viewer.Get($"{Path}/{investigation}/findings");

        (draft.Status, draft.Type).ShouldBe((200, "text/markdown"), draft.Text);
        draft.Text.ShouldStartWith("---\nrunbook:\n  id: rb-checkout-is-slow\n  environments: [dev]\n---\n\n# checkout is slow\n\n> old logs fill the disk (otto)\n");
        draft.Text.ShouldEndWith("## Other commands from the investigation\n\n> touch '/srv/a b'\n");
        findings["items"][0].GetProperty("needs")[0].GetString().ShouldBe("mount");
        (await tenant.Viewer.Get($"{Runs}/{run}"))["inputs"].GetProperty("rollback").GetString().ShouldBe("rm '/srv/a b'");
    }

    [Fact]
    public async Task RunThatIsNotPaused_CannotBeLookedInto()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await tenant.Approver.Get(Runs);
        var run = (await tenant.Operator.Post(Runs, new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" }))["session_id"].GetInt64();

        (await tenant.Operator.Post($"{Runs}/{run}/commands", new { command = "uptime" })).ShouldBeProblem(409, "not_paused");
        await tenant.Operator.Post($"{Runs}/{run}/pause", new { reason = "look first" });
        var look = await tenant.Operator.Post($"{Runs}/{run}/commands", new { command = "uptime" });

        look.Status.ShouldBe(201, look.Text);
        look["parent_id"].GetInt64().ShouldBe(run);
        (await tenant.Operator.Post($"{Runs}/{run}/commands", new { command = "uptime", hosts = new[] { "web-1" } })).ShouldName("hosts");
    }

    private static async Task<(long Investigation, string Commands)> Open(Tenant tenant, string? page = null)
    {
        // An approver becomes known to the server after their first request.
        await tenant.Approver.Get(Path);
        var answer = await tenant.Operator.Post(
            Path, new { ticket_id = "INC-1", environment_profile = "dev-flex", reason = "checkout is slow", page, page_name = page is null ? null : "disk.md" });
        answer.Status.ShouldBe(201, answer.Text);
        var id = answer["investigation_id"].GetInt64();
        return (id, $"{Path}/{id}/commands");
    }
}
