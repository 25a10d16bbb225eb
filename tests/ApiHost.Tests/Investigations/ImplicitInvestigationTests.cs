using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests commands and runs that name no investigation, ticket or environment.</summary>
[Collection(ApiCollection.Name)]
public sealed class ImplicitInvestigationTests(ApiFixture fixture)
{
    private const string Commands = "/api/v1/commands";
    private const string Investigations = "/api/v1/investigations";
    private const string Runs = "/api/v1/executions";

    [Theory]
    [InlineData("team", true, 2)]
    [InlineData("team", false, 1)]
    [InlineData("strict", true, 1)]
    public async Task Change_WithDiff_GetsPreviewStepUnlessThatNeedsApproval(string preset, bool diff, int stepCount)
    {
        var tenant = await CreateTenantAsync();
        await tenant.AcceptPolicyAsync($"preset: {preset}");
        string[] hosts = ["web-1"];

        var run = await tenant.Operator.PostAsync(Commands, new { ticket_id = "INC-1", command = "cp /srv/new /srv/app.conf", hosts, diff });

        run.Status.ShouldBe(201, run.Text);
        run["steps"].GetArrayLength().ShouldBe(stepCount);
    }

    [Fact]
    public async Task Read_ConcurrentlyWithoutSetup_OpensOneInvestigationPerUserAndEnvironment()
    {
        var tenant = await CreateTenantAsync();
        var tom = tenant.CreateClient("tom", "operator");

        var runs = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => ReadAsync(tenant.Operator, "web-1")));
        var inStaging = await ReadAsync(tenant.Operator, "stage-1");
        var ofTom = await ReadAsync(tom, "web-1");

        runs.Select(run => run["environment_profile"].GetString()).Distinct().ShouldBe(["prod-standard"]);
        inStaging["environment"].GetString().ShouldBe("staging");
        var parent = runs.Select(GetParent).Distinct().ShouldHaveSingleItem();
        new[] { parent, GetParent(inStaging), GetParent(ofTom) }.ShouldBeUnique();
        (await tom.PostAsync($"{Investigations}/{parent}/commands", new { command = "uptime" })).ShouldBeProblem(403, "forbidden");
        (await tom.GetAsync($"{Investigations}?state=open"))["items"].GetArrayLength().ShouldBe(0, "earlier clients would take it for one that the user joined");
        (await tom.GetAsync($"{Investigations}?state=open&implicit=true"))["items"].GetArrayLength().ShouldBe(3);
    }

    [Theory]
    [InlineData("uptime", true)]
    [InlineData("touch /srv/ready", false)]
    public async Task Preview_WithoutSetup_SaysWhetherTheCommandReadsAndOpensNothing(string command, bool isReadOnly)
    {
        var tenant = await CreateTenantAsync();
        string[] hosts = ["web-1"];

        var plan = await tenant.Operator.PostAsync($"{Commands}/preview", new { command, hosts, become = "root" });

        plan["environment"].GetString().ShouldBe("prod");
        plan["steps"].EnumerateArray().Last().TryGetProperty("read_only", out _).ShouldBe(isReadOnly);
        (await tenant.Operator.GetAsync($"{Investigations}?implicit=true"))["items"].GetArrayLength().ShouldBe(0);
    }

    [Theory]
    [InlineData("closed")]
    [InlineData("old")]
    public async Task Read_InvestigationClosedOrOld_ContinuesInOneNewInvestigation(string state)
    {
        var tenant = await CreateTenantAsync();
        var first = await ReadAsync(tenant.Operator, "web-1");
        if (state == "old")
        {
            await tenant.Host.ExecuteSqlAsync($$"""
                UPDATE investigations SET investigation = investigation || '{"opened_at":"2020-01-01T00:00:00Z"}' WHERE investigation_id = {{GetParent(first)}}
                """);
            var second = await ReadAsync(tenant.Operator, "web-1");
            GetParent(second).ShouldBe(GetParent(first), "its first command is still active");
            await CancelAsync(tenant, second);
        }

        await CancelAsync(tenant, first);
        if (state == "closed") (await tenant.Operator.PostAsync($"{Investigations}/{GetParent(first)}/close", new { outcome = "done" })).Status.ShouldBe(200);

        var later = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => ReadAsync(tenant.Operator, "web-1")));

        later.Select(GetParent).Distinct().ShouldHaveSingleItem().ShouldNotBe(GetParent(first));
        (await tenant.Viewer.GetAsync($"{Investigations}/{GetParent(first)}"))["closed_by"].GetString().ShouldBe("otto");
    }

    [Fact]
    public async Task Read_InvestigationFull_ContinuesInANewOne()
    {
        var tenant = await CreateTenantAsync();
        var first = await ReadAsync(tenant.Operator, "web-1");
        await CancelAsync(tenant, first);
        var columns = await tenant.Host.QueryScalarAsync("""
            SELECT string_agg(quote_ident(attname), ',') FROM pg_attribute
            WHERE attrelid = 'execution_sessions'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attname <> 'session_id'
            """);
        await tenant.Host.ExecuteSqlAsync($"""
            INSERT INTO execution_sessions (session_id, {columns})
            SELECT -n, {columns} FROM execution_sessions, generate_series(1, 999) n WHERE session_id = {first["session_id"]}
            """);

        var next = await PostAsync(tenant.Operator, "uptime", "web-1");
        await tenant.Host.ExecuteSqlAsync($"DELETE FROM execution_sessions WHERE session_id < 0 AND tenant_id = '{tenant.Name}'");

        GetParent(next).ShouldNotBe(GetParent(first));
    }

    [Fact]
    public async Task Read_UnclearTarget_IsRefusedAndOpensNothing()
    {
        var tenant = await CreateTenantAsync();

        var ambiguous = await PostAsync(tenant.Operator, "uptime", "role=web");
        var misspelled = await PostAsync(tenant.Operator, "uptime", "web-2");
        var mixed = await PostAsync(tenant.Operator, "uptime", "web-1,stage-1");

        ambiguous.ShouldBeProblem(422, "environment_profile_not_derivable")["environments"].GetString().ShouldBe("staging, prod");
        misspelled.ShouldBeProblem(422, "hosts_invalid")["detail"].GetString()!.ShouldContain("Did you mean web-1?");
        mixed.ShouldBeProblem(422, "hosts_invalid");
        (await tenant.Viewer.GetAsync($"{Investigations}?implicit=true"))["items"].GetArrayLength().ShouldBe(0);
        (await ReadAsync(tenant.Operator, "role=db"))["environment"].GetString().ShouldBe("prod");
    }

    [Fact]
    public async Task Command_OnCluster_TakesItsEnvironment()
    {
        var tenant = await CreateTenantAsync();
        var cluster = new { environment = "staging", server = "https://127.0.0.1:1", credential = "cred-ssh" };
        (await tenant.Admin.PutAsync("/api/v1/kube-clusters/shop", cluster)).Status.ShouldBe(201);

        var run = await tenant.Operator.PostAsync(Commands, new { command = "kubectl get pods", cluster = "shop" });

        run.Status.ShouldBe(201, run.Text);
        run["environment"].GetString().ShouldBe("staging");
    }

    [Fact]
    public async Task Read_ByAccountLimitedToStaging_NeverInfersProd()
    {
        var tenant = await CreateTenantAsync();
        var agent = await tenant.CreateAccountClientAsync("triage", "agent", ("environments", (string[])["staging"]));

        (await ReadAsync(agent, "role=web"))["environment"].GetString().ShouldBe("staging");
        (await PostAsync(agent, "uptime", "web-1")).ShouldBeProblem(422, "hosts_invalid");
        (await agent.PostAsync(Commands, new { command = "uptime", environment = "prod" })).Status.ShouldBe(403);
    }

    [Fact]
    public async Task Change_UnderStrict_NeedsATicketOnEveryRouteOutsideDev()
    {
        var tenant = await CreateTenantAsync();
        var change = await tenant.SaveRunbookAsync("rb-change", "  - {name: Restart, command: [systemctl, restart, nginx], irreversible: true}\n");
        var read = await tenant.SaveRunbookAsync("rb-read", "  - {name: Load, hosts: [web-1], command: [uptime], become: root}\n");
        var own = GetParent(await ReadAsync(tenant.Operator, "web-1"));

        (await tenant.Operator.PostAsync(Commands, CreateRestart(null))).ShouldBeProblem(422, "ticket_required");
        (await tenant.Operator.PostAsync($"{Investigations}/{own}/commands", new { command = "systemctl restart nginx", no_rollback = "r" }))
            .ShouldBeProblem(422, "ticket_required");
        (await tenant.Operator.PostAsync(Runs, new { runbook_id = change, environment = "staging" })).ShouldBeProblem(422, "ticket_required");
        (await tenant.Operator.PostAsync(Runs, new { runbook_id = change, environment = "dev" })).Status.ShouldBe(201);
        (await tenant.Operator.PostAsync(Runs, new { runbook_id = read, environment = "prod" }))["ticket_id"].GetString()!.ShouldStartWith("auto:");

        var ticketed = await tenant.Operator.PostAsync(Commands, CreateRestart("INC-7"));

        ticketed.Status.ShouldBe(201, ticketed.Text);
        (await tenant.Viewer.GetAsync($"{Investigations}/{GetParent(ticketed)}"))["ticket_id"].GetString().ShouldBe("INC-7");
        GetParent(await ReadAsync(tenant.Operator, "web-1")).ShouldBe(own, "a command without a ticket never joins a real one");
    }

    [Fact]
    public async Task Change_UnderTeam_GetsATicketThatPolicyCanTest()
    {
        var tenant = await CreateTenantAsync();
        await tenant.AcceptPolicyAsync("""
            preset: team
            requirements:
              - {id: db, when: "ticket.startsWith('auto:') && hosts.exists(h, h.role == 'db')", deny: Databases need a real ticket}
            """);

        var restart = await tenant.Operator.PostAsync(Commands, CreateRestart(null));

        restart.Status.ShouldBe(201, restart.Text);
        restart["ticket_id"].GetString()!.ShouldStartWith("auto:prod-");
        (await tenant.Operator.PostAsync(Commands, CreateRestart(null, "db-1"))).ShouldBeProblem(422, "policy_denied");
        (await tenant.Operator.PostAsync(Commands, CreateRestart("CHG-1", "db-1"))).Status.ShouldBe(201);
    }

    [Fact]
    public async Task ReservedTicket_SuppliedByUser_IsRefused()
    {
        var tenant = await CreateTenantAsync();
        var runbook = await tenant.SaveRunbookAsync("rb-any", "  - {name: Load, command: [uptime]}\n", "match: {ticket_prefix: a}\n");
        var own = (await ReadAsync(tenant.Operator, "web-1"))["ticket_id"].GetString();

        foreach (var ticket_id in new[] { own, "AUTO:1" })
        {
            (await tenant.Operator.PostAsync(Runs, new { ticket_id, runbook_id = runbook, environment = "dev" })).ShouldHaveFieldError("ticket_id");
            (await tenant.Operator.PostAsync(Commands, new { ticket_id, command = "uptime" })).ShouldHaveFieldError("ticket_id");
            (await tenant.Operator.PostAsync(Investigations, new { ticket_id, environment = "prod" })).ShouldHaveFieldError("ticket_id");
            (await tenant.Operator.PutAsync("/api/v1/schedules/s", new { ticket_id, runbook_id = runbook, environment = "dev", every = "1h" }))
                .ShouldHaveFieldError("ticket_id");
        }

        (await tenant.Operator.PostAsync(Runs, new { environment = "dev" })).ShouldHaveFieldError("ticket_id");
    }

    [Fact]
    public async Task Command_RepeatedWithItsKey_StartsOnce()
    {
        var tenant = await CreateTenantAsync();
        var body = new { command = "uptime", hosts = (string[])["web-1"], idempotency_key = "k-1" };

        var first = await tenant.Operator.PostAsync(Commands, body);
        var second = await tenant.Operator.PostAsync(Commands, body);

        second["session_id"].GetInt64().ShouldBe(first["session_id"].GetInt64());
    }

    [Fact]
    public async Task Read_UnderTheGuidesRunbooksOnlyRequirement_IsDenied()
    {
        var tenant = await CreateTenantAsync();
        var guide = await File.ReadAllLinesAsync(Path.Combine(GeneratedDocument.Root, "docs/reference/ad-hoc-commands.md"));
        var requirement = guide.Single(line => line.Contains("id: runbooks-only", StringComparison.Ordinal));
        await tenant.AcceptPolicyAsync($"preset: team\nrequirements:\n{requirement}");

        var denied = await PostAsync(tenant.Operator, "cat /etc/hostname", "web-1");

        denied.ShouldBeProblem(422, "policy_denied");
        denied["cause"].GetProperty("kind").GetString().ShouldBe("requirement");
        await ReadAsync(tenant.Operator, "stage-1");
    }

    [Fact]
    public async Task Change_DuringFreeze_IsDeniedWithItsCause()
    {
        var tenant = await CreateTenantAsync();
        await tenant.AcceptPolicyAsync("preset: team\nrequirements: [{id: winter, when: environment == 'prod', deny: Frozen}]");

        var cause = (await tenant.Operator.PostAsync(Commands, CreateRestart(null)))["cause"];

        (cause.GetProperty("kind").GetString(), cause.GetProperty("names")[0].GetString()).ShouldBe(("freeze", "winter"));
    }

    [Theory]
    [InlineData("dev-flex", "web-1", "prod", "auto:")]
    [InlineData("dev-flex dev-flex", "role=db", "prod", "auto:")]
    [InlineData("prod-standard prod-standard", "role=db", "prod", "auto:")]
    [InlineData("dev-flex prod-standard", "role=db", "prod", "INC-1")]
    [InlineData("staging-standard", "all", "staging", "INC-0")]
    public async Task Read_WithLeftoverTickets_UsesOnlyOneOfItsTargetsEnvironment(string profiles, string hosts, string environment, string ticket)
    {
        var tenant = await CreateTenantAsync();
        foreach (var (number, profile) in profiles.Split(' ').Index())
            (await tenant.Operator.PostAsync(Investigations, new { ticket_id = $"INC-{number}", environment_profile = profile })).Status.ShouldBe(201);
        var request = new { command = "uptime", hosts = new[] { hosts }, use_joined = true };

        var preview = await tenant.Operator.PostAsync($"{Commands}/preview", request);
        var run = await tenant.Operator.PostAsync(Commands, request);

        run.Status.ShouldBe(201, run.Text);
        run["ticket_id"].GetString().ShouldStartWith(ticket);
        run["environment_profile"].GetString().ShouldStartWith(environment);
        preview["environment"].GetString().ShouldBe(environment);
    }

    [Fact]
    public async Task Ticket_NamedOnlyInACommand_StaysWithItsTerminalForAnHour_UntilItIsJoined()
    {
        var tenant = await CreateTenantAsync();
        var first = await RunAsync("one", "REL-3");

        (await FindTicketAsync("one")).ShouldBe("REL-3");
        (await FindTicketAsync("two")).ShouldStartWith("auto:");
        (await tenant.Operator.GetAsync(Investigations, ("Cavra-Terminal", "two")))["items"][0].GetProperty("lapsed").GetBoolean().ShouldBeTrue();
        (await tenant.Operator.GetAsync(Investigations, ("Cavra-Terminal", "one"))).Text.ShouldNotMatch("lapsed|visits");

        await tenant.Host.ExecuteSqlAsync($$"""
            UPDATE investigations SET investigation = jsonb_set(investigation, '{visits,0,used_at}', '"{{DateTime.UtcNow.AddHours(-2):s}}Z"')
            WHERE investigation_id = {{GetParent(first)}}
            """);
        (await FindTicketAsync("one")).ShouldStartWith("auto:");

        (await tenant.Operator.PostAsync(Investigations, new { ticket_id = "REL-3" })).Status.ShouldBe(200);
        await RunAsync("one", "REL-3");
        (await FindTicketAsync("three")).ShouldBe("REL-3");

        Task<TestApiResponse> RunAsync(string terminal, string? ticket) => tenant.Operator.PostAsync(
            Commands, new { ticket_id = ticket, command = "uptime", hosts = (string[])["web-1"], use_joined = true }, ("Cavra-Terminal", terminal));

        async Task<string?> FindTicketAsync(string terminal) => (await RunAsync(terminal, null))["ticket_id"].GetString();
    }

    private static object CreateRestart(string? ticket, string host = "web-1") =>
        new { ticket_id = ticket, command = "systemctl restart nginx", hosts = new[] { host }, become = "root", no_rollback = "restart" };

    private static long GetParent(TestApiResponse run) => run["parent_id"].GetInt64();

    private static Task<TestApiResponse> PostAsync(TestApiClient client, string command, string hosts) =>
        client.PostAsync(Commands, new { command, hosts = new[] { hosts } });

    private static async Task<TestApiResponse> ReadAsync(TestApiClient client, string hosts)
    {
        var run = await PostAsync(client, "uptime", hosts);
        run.Status.ShouldBe(201, run.Text);
        return run;
    }

    private static async Task CancelAsync(TestTenant tenant, TestApiResponse run)
    {
        await tenant.Operator.PostAsync($"{Runs}/{run["session_id"]}/cancel", new { reason = "done" });
        await tenant.Operator.WaitForStateAsync(run["session_id"].GetInt64(), "cancelled");
    }

    private async Task<TestTenant> CreateTenantAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.AddHostAsync("web-1", "prod");
        await tenant.AddHostAsync("db-1", "prod", "db");
        await tenant.AddHostAsync("stage-1", "staging");
        await tenant.IntroduceApproversAsync();
        return tenant;
    }
}
