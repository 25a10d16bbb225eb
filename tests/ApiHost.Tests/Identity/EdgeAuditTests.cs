using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Identity;

[Collection(ApiCollection.Name)]
public sealed class EdgeAuditTests(ApiFixture fixture)
{
    [Fact]
    public async Task ForbiddenApproval_IsAudited()
    {
        var tenant = fixture.NewTenant();
        (await tenant.Operator.Post("/api/v1/executions/77/approve", new { step_number = 1, approved = true })).ShouldBeProblem(403, "forbidden");
        var row = (await Rows(tenant)).Single();
        Text(row, "actor").ShouldBe("otto");
        Text(row, "action").ShouldBe("session.approve");
        Text(row, "object").ShouldBe("session:77");
        Text(row, "outcome").ShouldBe("forbidden");
        Text(row, "ip").ShouldBe("127.0.0.1");
    }

    [Fact]
    public async Task FloodOfForbiddenRequests_IsBounded_AndCounted()
    {
        var tenant = fixture.NewTenant();
        for (var i = 0; i < DeniedRequestAuditor.MaxEntriesPerMinute + 5; i++)
            await tenant.Viewer.Put("/api/v1/feature-flags/ui.task_workspace.enabled", new { enabled = true });
        await fixture.Host.Api.Services.GetRequiredService<DeniedRequestAuditor>().FlushAggregatedEntriesAsync();
        var rows = await Rows(tenant);
        rows.Count(r => Text(r, "object") == "PUT /api/v1/feature-flags/ui.task_workspace.enabled")
            .ShouldBeLessThanOrEqualTo(2 * DeniedRequestAuditor.MaxEntriesPerMinute);
        rows.ShouldContain(r => Text(r, "object") == "requests" && Text(r, "outcome") == "forbidden");
    }

    [Fact]
    public async Task RequestsWithoutAToken_AreCountedByAddress()
    {
        var edge = fixture.Host.Api.Services.GetRequiredService<DeniedRequestAuditor>();
        await edge.FlushAggregatedEntriesAsync();
        for (var i = 0; i < 3; i++) (await fixture.Host.Client("nonsense").Get("/api/v1/executions")).ShouldBeProblem(401, "unauthorized");
        await edge.FlushAggregatedEntriesAsync();
        var log = fixture.Host.Api.Services.GetRequiredService<IAuditLog>();
        var page = await log.ListEntriesAsync(new TenantId("system"), 50, null, CancellationToken.None);
        page.Items.ShouldContain(e =>
            e.Outcome == "unauthorized" && e.Actor == "anonymous" && e.Ip == "127.0.0.1" && e.Detail!.Contains("request(s)")
        );
    }

    private static async Task<List<JsonElement>> Rows(Tenant tenant) =>
        [.. (await tenant.Auditor.Get("/api/v1/audit?limit=200"))["items"].EnumerateArray()];

    private static string? Text(JsonElement row, string name) => row.GetProperty(name).GetString();
}
