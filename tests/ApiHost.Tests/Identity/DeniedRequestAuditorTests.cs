using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Identity;

[Collection(ApiCollection.Name)]
public sealed class DeniedRequestAuditorTests(ApiFixture fixture)
{
    [Fact]
    public async Task Audit_ForbiddenApproval_RecordsEntry()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.Operator.PostAsync("/api/v1/executions/77/approve", new { step_number = 1, approved = true })).ShouldBeProblem(403, "forbidden");
        var row = (await ListAuditEntriesAsync(tenant)).Single();
        GetStringProperty(row, "actor").ShouldBe("otto");
        GetStringProperty(row, "action").ShouldBe("session.approve");
        GetStringProperty(row, "object").ShouldBe("session:77");
        GetStringProperty(row, "outcome").ShouldBe("forbidden");
        GetStringProperty(row, "ip").ShouldBe("127.0.0.1");
    }

    [Fact]
    public async Task Audit_FloodOfForbiddenRequests_LimitsEntriesAndAggregatesRest()
    {
        var tenant = fixture.CreateTenant();
        // The periodic flush can reset the count once during the flood.
        for (var i = 0; i < (2 * DeniedRequestAuditor.MaxEntriesPerMinute) + 5; i++)
            await tenant.Viewer.PutAsync("/api/v1/feature-flags/ui.task_workspace.enabled", new { enabled = true });
        await fixture.Host.Api.Services.GetRequiredService<DeniedRequestAuditor>().FlushAggregatedEntriesAsync();
        var rows = await ListAuditEntriesAsync(tenant);
        rows.Count(r => GetStringProperty(r, "object") == "PUT /api/v1/feature-flags/ui.task_workspace.enabled")
            .ShouldBeLessThanOrEqualTo(2 * DeniedRequestAuditor.MaxEntriesPerMinute);
        rows.ShouldContain(r => GetStringProperty(r, "object") == "requests" && GetStringProperty(r, "outcome") == "forbidden");
    }

    [Fact]
    public async Task Audit_UnauthenticatedRequests_AreAggregatedByIpAddress()
    {
        var auditor = fixture.Host.Api.Services.GetRequiredService<DeniedRequestAuditor>();
        await auditor.FlushAggregatedEntriesAsync();
        for (var i = 0; i < 3; i++) (await fixture.Host.CreateClient("nonsense").GetAsync("/api/v1/executions")).ShouldBeProblem(401, "unauthorized");
        await auditor.FlushAggregatedEntriesAsync();
        var log = fixture.Host.Api.Services.GetRequiredService<IAuditLog>();
        var page = await log.ListEntriesAsync(new TenantId("system"), 50, null, CancellationToken.None);
        page.Items.ShouldContain(e =>
            e.Outcome == "unauthorized" && e.Actor == "anonymous" && e.Ip == "127.0.0.1" && e.Detail!.Contains("request(s)")
        );
    }

    private static async Task<List<JsonElement>> ListAuditEntriesAsync(TestTenant tenant) =>
        [.. (await tenant.Auditor.GetAsync("/api/v1/audit?limit=200"))["items"].EnumerateArray()];

    private static string? GetStringProperty(JsonElement row, string name) => row.GetProperty(name).GetString();
}
