using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests investigations of a ticket, in which each command runs as a child session. See docs/guides/investigations.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class InvestigationEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/investigations";
    private const string SessionsPath = "/api/v1/executions";

    [Fact]
    public async Task OpenInvestigation_AlreadyOpenForTicket_JoinsIt()
    {
        var tenant = fixture.CreateTenant();
        var (investigation, _) = await OpenInvestigationAsync(tenant, page: "# Disk\npassword=hunter2-and-more\n");

        var joined = await tenant.CreateClient("tom", "operator").PostAsync(BasePath, new { ticket_id = "INC-1" });

        joined.Status.ShouldBe(200, joined.Text);
        joined["investigation_id"].GetInt64().ShouldBe(investigation);
        joined["people"].EnumerateArray().Select(p => p.GetString()).ShouldBe(["otto", "tom"]);
        joined["page"].GetString().ShouldBe("# Disk\npassword=***\n", "I7: a secret on a page is masked before it is stored");
        (await tenant.Viewer.GetAsync($"{BasePath}?ticket_id=INC-1&state=open"))["items"].EnumerateArray().ShouldHaveSingleItem()
            .TryGetProperty("page", out _).ShouldBeFalse("lists leave the texts out");
    }

    [Fact]
    public async Task RunCommand_MultipleCommands_RunAlongsideSessionOfSameTicket()
    {
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        var (investigation, commands) = await OpenInvestigationAsync(tenant);

        var first = await tenant.Operator.PostAsync(commands, new { command = "touch /srv/a" });
        var second = await tenant.CreateClient("tom", "operator").PostAsync(commands, new { command = "touch /srv/b", reason = "to see" });
        var session = await tenant.Operator.PostAsync(SessionsPath, new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" });
        var again = await tenant.Operator.PostAsync(SessionsPath, new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" });

        new[] { first.Status, second.Status, session.Status }.ShouldBe([201, 201, 201], first.Text + second.Text + session.Text);
        again.ShouldBeProblem(409, "ticket_busy")["session_id"].GetInt64().ShouldBe(session["session_id"].GetInt64());
        (first["runbook_id"].GetString(), first["parent_id"].GetInt64(), first["ticket_id"].GetString()).ShouldBe(("command", investigation, "INC-1"));
        var children = await tenant.Viewer.GetAsync($"{SessionsPath}?parent_id={investigation}");
        children["items"].EnumerateArray().Select(r => r.GetProperty("session_id").GetInt64())
            .ShouldBe([second["session_id"].GetInt64(), first["session_id"].GetInt64()]);
        children["items"][0].GetProperty("parent_id").GetInt64().ShouldBe(investigation);
    }

    [Fact]
    public async Task PreviewCommand_ReadOnlyOrMutating_RequiresApprovalOnlyIfMutating()
    {
        var tenant = fixture.CreateTenant();
        var (_, commands) = await OpenInvestigationAsync(tenant);

        var readOnly = await tenant.Operator.PostAsync(commands + "/preview", new { command = "df -h /data | sort" });
        var mutating = await tenant.Operator.PostAsync(commands + "/preview", new { command = "touch '/srv/a b'" });

        readOnly["steps"][0].GetProperty("gate").GetProperty("automatic").GetBoolean().ShouldBeTrue(readOnly.Text);
        readOnly["steps"][0].GetProperty("command").GetString().ShouldBe(ScriptInputFormatter.AdHocHeader + "df -h /data | sort");
        mutating["steps"][0].GetProperty("gate").GetProperty("automatic").GetBoolean().ShouldBeFalse(mutating.Text);
        mutating["steps"][0].GetProperty("command").EnumerateArray().Select(w => w.GetString()).ShouldBe(["touch", "/srv/a b"]);
        (await tenant.Viewer.GetAsync(SessionsPath))["items"].GetArrayLength().ShouldBe(0, "a preview makes nothing");
    }

    [Fact]
    public async Task InvestigationEndpoints_InvalidInput_ReturnErrorNamingField()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.Operator.PostAsync(BasePath, new { ticket_id = "INC-1" })).ShouldHaveFieldError("environment_profile");
        (await tenant.Viewer.PostAsync(BasePath, new { ticket_id = "INC-1", environment_profile = "dev-flex" })).ShouldBeProblem(403, "forbidden");
        var (investigation, commands) = await OpenInvestigationAsync(tenant);

        (await tenant.Operator.PostAsync(BasePath, new { ticket_id = "INC-1", environment_profile = "prod-standard" })).ShouldHaveFieldError("environment_profile");
        (await tenant.Operator.PostAsync(commands, new { })).ShouldHaveFieldError("command");
        (await tenant.Operator.PostAsync(commands, new { command = "ls", runbook_id = "rb-x" })).ShouldHaveFieldError("command");
        (await tenant.Operator.PostAsync(commands, new { command = "kubectl logs <pod>" })).ShouldHaveFieldError("command");
        (await tenant.Operator.PostAsync(commands, new { command = "ls {{inputs.x}}" })).ShouldHaveFieldError("command");
        (await tenant.Operator.PostAsync(commands, new { command = "ls", timeout = "soon" })).ShouldHaveFieldError("timeout");
        (await tenant.Operator.PostAsync(commands, new { command = "ls", rollback = "ls", no_rollback = "x" })).ShouldHaveFieldError("no_rollback");
        (await tenant.Operator.PostAsync(commands, new { command = "ls", confidence_score = 1 })).ShouldHaveFieldError("confidence_score");
        (await tenant.Operator.PostAsync(commands, new { command = "ls", hosts = new[] { "nowhere" } })).ShouldBeProblem(422, "hosts_invalid");
        (await tenant.Operator.PostAsync($"{BasePath}/999999/commands", new { command = "ls" })).ShouldBeProblem(404, "not_found");
        (await fixture.CreateTenant().Operator.GetAsync($"{BasePath}/{investigation}")).ShouldBeProblem(404, "not_found");
        (await tenant.Viewer.GetAsync(SessionsPath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Close_WithCommands_RequiresThemToEndAndRejectsNewOnes()
    {
        var tenant = fixture.CreateTenant();
        var (investigation, commands) = await OpenInvestigationAsync(tenant);
        var waiting = (await tenant.Operator.PostAsync(commands, new { command = "touch /srv/a" }))["session_id"].GetInt64();

        (await tenant.Operator.PostAsync($"{BasePath}/{investigation}/close", new { outcome = "done" })).ShouldBeProblem(409, "commands_running");
        await tenant.Operator.PostAsync($"{SessionsPath}/{waiting}/cancel", new { reason = "not needed" });
        var closed = await tenant.Operator.PostAsync($"{BasePath}/{investigation}/close", new { outcome = "done" });

        closed.Status.ShouldBe(200, closed.Text);
        (closed["closed_by"].GetString(), closed["outcome"].GetString()).ShouldBe(("otto", "done"));
        (await tenant.Operator.PostAsync(commands, new { command = "ls" })).ShouldBeProblem(409, "investigation_closed");
        (await tenant.Operator.PostAsync($"{BasePath}/{investigation}/close", new { outcome = "again" })).ShouldBeProblem(409, "investigation_closed");
        (await OpenInvestigationAsync(tenant)).Investigation.ShouldNotBe(investigation, "the ticket may be looked into again");
    }

    [Fact]
    public async Task GetEvidence_Investigation_ContainsCommandsAndComments()
    {
        var tenant = fixture.CreateTenant();
        var (investigation, commands) = await OpenInvestigationAsync(tenant);
        var sessionId = (await tenant.Operator.PostAsync(commands, new { command = "touch /srv/a" }))["session_id"].GetInt64();
        (await tenant.Operator.PostAsync($"{BasePath}/{investigation}/comments", new { text = "old logs fill the disk" })).Status.ShouldBe(201);

        var bytes = await tenant.Operator.Http.GetByteArrayAsync($"{BasePath}/{investigation}/evidence");

        using var key = EvidencePublicKey.FromPem((await tenant.Viewer.GetAsync("/api/v1/keys"))["keys"][0].GetProperty("pem").GetString()!);
        using var file = new MemoryStream(bytes);
        var result = EvidenceVerifier.Verify(file, [key], []);
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Archive!.Runs.Select(r => r.SessionId).ShouldBe([sessionId]);
        result.Archive.Investigation!.TicketId.ShouldBe("INC-1");
        result.Archive.Comments!.Select(c => c.Text).ShouldBe(["old logs fill the disk"]);
    }

    [Fact]
    public async Task GetDraft_Investigation_ContainsCommandsAndComments()
    {
        var tenant = fixture.CreateTenant();
        var (investigation, commands) = await OpenInvestigationAsync(tenant, page: "# Disk\n\n```sh\ndf -h <mount>\n```\n");
        var sessionId = (await tenant.Operator.PostAsync(commands, new { command = "touch '/srv/a b'", rollback = "rm '/srv/a b'" }))["session_id"].GetInt64();
        await tenant.Operator.PostAsync($"{BasePath}/{investigation}/comments", new { text = "old logs fill the disk" });
        await tenant.Operator.PostAsync($"{SessionsPath}/{sessionId}/cancel", new { reason = "not needed" });

        var draft = await tenant.Operator.GetAsync($"{BasePath}/{investigation}/draft");
        var findings = await tenant.Viewer.GetAsync($"{BasePath}/{investigation}/findings");

        (draft.Status, draft.Type).ShouldBe((200, "text/markdown"), draft.Text);
        draft.Text.ShouldStartWith("---\nrunbook:\n  id: rb-checkout-is-slow\n  environments: [dev]\n  sequential: true\n---\n\n# checkout is slow\n");
        draft.Text.ShouldEndWith("> touch '/srv/a b' (failed or did not run)\n\n> old logs fill the disk (otto)\n");
        findings["items"][0].GetProperty("needs")[0].GetString().ShouldBe("mount");
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{sessionId}"))["inputs"].GetProperty("rollback").GetString().ShouldBe("rm '/srv/a b'");
    }

    [Fact]
    public async Task RunCommandInSession_NotPaused_Returns409UntilPaused()
    {
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        await tenant.Approver.GetAsync(SessionsPath);
        var sessionId = (await tenant.Operator.PostAsync(SessionsPath, new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" }))["session_id"].GetInt64();

        (await tenant.Operator.PostAsync($"{SessionsPath}/{sessionId}/commands", new { command = "uptime" })).ShouldBeProblem(409, "not_paused");
        await tenant.Operator.PostAsync($"{SessionsPath}/{sessionId}/pause", new { reason = "look first" });
        var commandResponse = await tenant.Operator.PostAsync($"{SessionsPath}/{sessionId}/commands", new { command = "uptime" });

        commandResponse.Status.ShouldBe(201, commandResponse.Text);
        commandResponse["parent_id"].GetInt64().ShouldBe(sessionId);
        (await tenant.Operator.PostAsync($"{SessionsPath}/{sessionId}/commands", new { command = "uptime", hosts = new[] { "web-1" } })).ShouldHaveFieldError("hosts");
    }

    private static async Task<(long Investigation, string Commands)> OpenInvestigationAsync(TestTenant tenant, string? page = null)
    {
        // An approver becomes known to the server after their first request.
        await tenant.Approver.GetAsync(BasePath);
        var response = await tenant.Operator.PostAsync(
            BasePath, new { ticket_id = "INC-1", environment_profile = "dev-flex", reason = "checkout is slow", page, page_name = page is null ? null : "disk.md" });
        response.Status.ShouldBe(201, response.Text);
        var id = response["investigation_id"].GetInt64();
        return (id, $"{BasePath}/{id}/commands");
    }
}
