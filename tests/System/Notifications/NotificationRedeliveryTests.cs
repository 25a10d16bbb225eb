using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.SystemTests.Notifications;

/// <summary>
/// Tests at-least-once delivery: a server that is killed between sending a notification and recording it resends it with the same ID.
/// </summary>
public sealed class NotificationRedeliveryTests
{
    [Fact]
    public async Task Notification_ServerKilledAfterSend_IsResentWithSameId()
    {
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        await using var installation = await RunningInstallation.StartAsync(workerCount: 1, environment: new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = receiver.Target,
            ["CAVRA_CONNECTORS__TIMEOUT"] = "1s",
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "webhook",
            ["CAVRA_CONNECTORS__HOOK__URL"] = receiver.Address + "/hook",
            ["CAVRA_CONNECTORS__HOOK__EVENTS__0"] = "session.completed",
        });
        using var client = new RetryingSessionClient(installation);
        await client.PutRunbookAsync("rb-told", """
            runbook_id: rb-told
            title: One harmless step
            environments: [dev]
            steps: [{name: one, command: ["/bin/true"], confidence_score: 0.99}]
            """);
        // Kill the server after its request arrives and before it receives the response.
        receiver.EnqueueHandler(async context =>
        {
            RunningInstallation.SendSignal(installation.ApiProcess, "KILL");
            await installation.ApiProcess.WaitForExitAsync(CancellationToken.None);
            return 200;
        });
        var session = await client.StartSessionAsync("TOLD-1", "rb-told", "dev-flex");
        var first = await receiver.WaitForRequestAsync(TimeSpan.FromMinutes(1));
        await installation.StartApiAsync();
        var second = await receiver.WaitForRequestAsync(TimeSpan.FromMinutes(1));

        second.Headers["Idempotency-Key"].ShouldBe(first.Headers["Idempotency-Key"]);
        second.Body.ShouldBe(first.Body);
        second.Json.GetProperty("session_id").GetInt64().ShouldBe(session);
    }
}
