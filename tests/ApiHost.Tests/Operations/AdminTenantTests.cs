using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Operations;

/// <summary>Tests that only the admin tenant can change what all tenants share. A shared worker would take other tests' runs.</summary>
[Trait("Tier", "Slow")]
public sealed class AdminTenantTests(ApiFixture fixture) : IClassFixture<ApiFixture>
{
    private TestTenant AdminTenant => new(fixture.Host, "demo");

    [Fact]
    public async Task GlobalFlagAndRekey_OtherTenantsAdmin_AreForbidden()
    {
        const string Flag = "/api/v1/feature-flags/ui.task_workspace.enabled";
        var other = fixture.CreateTenant();

        var refused = await other.Admin.PutAsync(Flag, new { enabled = false, scope = "global" });

        refused.ShouldBeProblem(403, "forbidden");
        refused.Text.ShouldContain("CAVRA_ADMIN_TENANT");
        (await other.Admin.PostAsync("/api/v1/admin/rekey", new { })).ShouldBeProblem(403, "forbidden");
        (await other.Admin.PutAsync(Flag, new { enabled = false, scope = "tenant" })).Status.ShouldBe(200);
        (await AdminTenant.Admin.PutAsync(Flag, new { enabled = true, scope = "global" })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task SharedWorker_OtherTenant_CannotChangeItOrSeeForeignRuns()
    {
        const string Worker = "/api/v1/workers/shared-1";
        var (owner, other) = (fixture.CreateTenant(), fixture.CreateTenant());
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, "shared-1", "*");
        var run = await owner.StartSessionAsync(await owner.SaveGatedRunbookAsync());
        await worker.AcceptNextAssignmentAsync();
        await owner.Viewer.WaitForStateAsync(run, "waiting_for_approval");

        foreach (var action in new[] { "drain", "undrain", "unregister" })
            (await other.Admin.PostAsync($"{Worker}/{action}", new { })).ShouldBeProblem(403, "forbidden");
        (await other.Admin.PostAsync("/api/v1/admin/backout", new { reason = "r" }))["draining_workers"].GetInt32().ShouldBe(0);

        var own = await owner.Viewer.GetAsync(Worker);
        own["state"].GetString().ShouldNotBe("draining");
        own["sessions"].EnumerateArray().Select(id => id.GetInt64()).ShouldBe([run]);
        var drained = await AdminTenant.Admin.PostAsync($"{Worker}/drain", new { });
        drained["state"].GetString().ShouldBe("draining");
        var listed = (await other.Viewer.GetAsync("/api/v1/workers"))["items"][0];
        foreach (var view in new[] { (await other.Viewer.GetAsync(Worker)).Json, listed, drained.Json })
            (view.GetProperty("sessions").GetArrayLength(), view.GetProperty("assignments").GetArrayLength()).ShouldBe((0, 0));
    }

    [Fact]
    public async Task Designate_SeveralTenants_KeepsOldestTenantWithRealAdmin()
    {
        var store = fixture.Host.Api.Services.GetRequiredService<IAdminTenantStore>();
        await fixture.Host.ExecuteSqlAsync("""
            INSERT INTO directory_subjects (tenant_id, subject, roles, seen_at, first_seen_at) VALUES
                ('trial', 'admin', '{admin}', now(), '2001-01-01'), ('typo', 'tom', '{viewer}', now(), '2002-01-01'),
                ('second', 'sue', '{admin}', now(), '2004-01-01'), ('first', 'fay', '{admin}', now(), now());
            INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome) VALUES ('first', '2003-01-01', 'fay', 'host.put', 'a', 'ok');
            """);

        (await store.GetOrDesignateAsync(new("second"), ["trial/admin"], CancellationToken.None)).ShouldBe(new TenantId("first"));

        await fixture.Host.ExecuteSqlAsync("DELETE FROM directory_subjects WHERE tenant_id = 'first'");
        (await store.GetOrDesignateAsync(new("second"), [], CancellationToken.None)).ShouldBe(new TenantId("first"));
    }
}
