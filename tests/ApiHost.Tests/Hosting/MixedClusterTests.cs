using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Operations;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;
using Npgsql;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests a current server in a cluster with servers and workers of release 6e0db432, which report no format level.</summary>
[Trait("Tier", "Slow")]
public sealed class MixedClusterTests
{
    private const string NewFormatRunbook = """
        runbook_id: rb-told
        title: Told
        steps: [{name: Look, description: What only new hosts can read, command: [uptime]}]
        """;

    [Fact]
    public async Task F04_NewFields_MixedCluster_AreStoredOnlyAfterAllMembersUpgrade()
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(2));
        // All database connections of that release use this application name.
        var oldConnectionString = new NpgsqlConnectionStringBuilder(
            database.OwnerConnectionString)
        { ApplicationName = "cavra", Pooling = false }.ConnectionString;
        var oldServerConnection = new NpgsqlConnection(oldConnectionString);
        await oldServerConnection.OpenAsync();
        await using var host = await TestApiServer.StartAsync(
            new() { ["CLUSTER:MEMBERSHIP"] = "postgres", ["CLUSTER:DEAD_AFTER"] = "3s", ["HOST"] = "new-1" },
            _ => database.OwnerConnectionString);
        var admin = host.CreateClient(host.Api.DevFile.Tokens["admin"]);

        await using var worker = await TestWorker.ConnectAsync(host, "w-old", "demo");

        var cluster = await admin.GetAsync("/api/v1/cluster");
        cluster["format"].GetInt32().ShouldBe(2, cluster.Text);
        GetOutdatedMembers(cluster).ShouldContain("host", cluster.Text);
        GetOutdatedMembers(cluster).ShouldContain("worker local-1", cluster.Text);
        GetOutdatedMembers(cluster).ShouldContain("worker w-old", cluster.Text);
        cluster["members"].EnumerateArray().ShouldContain(m => m.GetProperty("name").GetString() == "new-1", cluster.Text);
        (await PutNewFormatRunbookAsync(admin)).ShouldBeProblem(409, "cluster_upgrading");
        var fastHost = new { address = "192.0.2.1", user = "deploy", environment = "dev", key_exchange = "curve25519-sha256" };
        (await admin.PutAsync("/api/v1/hosts/fast-1", fastHost)).ShouldBeProblem(409, "cluster_upgrading");
        var profileHost = new { address = "192.0.2.1", user = "deploy", environment = "dev", login_profile = true };
        (await admin.PutAsync("/api/v1/hosts/profile-1", profileHost)).ShouldBeProblem(409, "cluster_upgrading");
        (await StartUnassignableSessionAsync(host, "INC-501")).TryGetProperty("facts", out _).ShouldBeFalse("that release does not know them");
        var requester = host.CreateClient(host.Api.DevFile.Tokens["operator"]);
        (await requester.PostAsync("/api/v1/executions/2/takeover", new { reason = "repair" })).ShouldBeProblem(409, "cluster_upgrading");

        await oldServerConnection.DisposeAsync();
        var poller = new Poller(TimeSpan.FromSeconds(150), TimeSpan.FromMilliseconds(500));
        // The workers in the stored data send no heartbeats. Mark them offline instead of waiting for their timeout.
        await database.ExecuteAsync("UPDATE agent_workers SET state = 'offline' WHERE worker_id <> 'w-old'");
        await poller.UntilAsync(async () => GetOutdatedMembers(await admin.GetAsync("/api/v1/cluster")).SequenceEqual(["worker w-old"]));
        (await PutNewFormatRunbookAsync(admin)).ShouldBeProblem(409, "cluster_upgrading");

        (await admin.PostAsync("/api/v1/workers/w-old/unregister", new { reason = "replaced" })).Status.ShouldBeLessThan(300);
        await poller.UntilAsync(async () => (await PutNewFormatRunbookAsync(admin)).Status == 201);
        (await admin.PutAsync("/api/v1/hosts/fast-1", fastHost))["key_exchange"].GetString().ShouldBe("curve25519-sha256");
        (await StartUnassignableSessionAsync(host, "INC-502")).GetProperty("facts").GetProperty("requester").GetString().ShouldBe("person");

        await using var returningOldServer = new NpgsqlConnection(oldConnectionString);
        await returningOldServer.OpenAsync();
        (await admin.GetAsync("/api/v1/cluster"))["format"].GetInt32().ShouldBe(FormatLevel.Newest, "what is stored by now needs it");
    }

    private static async Task<JsonElement> StartUnassignableSessionAsync(TestApiServer host, string ticket)
    {
        var admin = host.CreateClient(host.Api.DevFile.Tokens["admin"]);
        // Require a capability that no worker has, because a worker with a session cannot be unregistered.
        const string PlainRunbook = """
            runbook_id: rb-plain
            title: Plain
            worker_requirements: {capabilities: [mars]}
            steps: [{name: Look, command: [df], confidence_score: 0.99}]
            """;
        (await admin.PutAsync("/api/v1/runbooks/rb-plain", PlainRunbook, "application/yaml")).Status.ShouldBeOneOf(200, 201);
        var started = await host.CreateClient(host.Api.DevFile.Tokens["operator"]).PostAsync(
            "/api/v1/executions", new { ticket_id = ticket, runbook_id = "rb-plain", environment_profile = "dev-flex" });
        started.Status.ShouldBe(201, started.Text);
        return started.Json;
    }

    private static Task<TestApiResponse> PutNewFormatRunbookAsync(TestApiClient admin) => admin.PutAsync("/api/v1/runbooks/rb-told", NewFormatRunbook, "application/yaml");

    private static IEnumerable<string> GetOutdatedMembers(TestApiResponse cluster) =>
        from member in cluster["members"].EnumerateArray()
        where member.GetProperty("format").GetInt32() < cluster["newest"].GetInt32()
        let kind = member.GetProperty("kind").GetString()
        select kind == "host" ? kind : $"{kind} {member.GetProperty("name").GetString()}";
}
