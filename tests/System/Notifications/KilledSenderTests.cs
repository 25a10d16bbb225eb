using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.SystemTests.Notifications;

/// <summary>
/// Tests at-least-once delivery: a server that is killed between sending a notification and recording it resends it with the same ID.
/// </summary>
public sealed class KilledSenderTests
{
    [Fact]
    public async Task HostKilledBetweenSendAndMark_SendsAgainWithTheSameId()
    {
        await using var receiver = await StandInReceiver.Start();
        await using var installation = await RunningInstallation.Start(workers: 1, environment: new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples,
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = receiver.Target,
            ["CAVRA_CONNECTORS__TIMEOUT"] = "1s",
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "webhook",
            ["CAVRA_CONNECTORS__HOOK__URL"] = receiver.Address + "/hook",
            ["CAVRA_CONNECTORS__HOOK__EVENTS__0"] = "session.completed",
        });
        using var client = new SessionClient(installation);
        await client.Put("rb-told", """
            runbook_id: rb-told
            title: One harmless step
            environments: [dev]
            steps: [{name: one, command: ["/bin/true"], confidence_score: 0.99}]
            """);
        // Kill the server after its request arrives and before it receives the response.
        receiver.Script(async context =>
        {
            RunningInstallation.Signal(installation.Api, "KILL");
            await installation.Api.WaitForExitAsync(CancellationToken.None);
            return 200;
        });
        var session = await client.Start("TOLD-1", "rb-told", "dev-flex");
        var first = await receiver.Next(TimeSpan.FromMinutes(1));
        await installation.StartApi();
        var second = await receiver.Next(TimeSpan.FromMinutes(1));

        second.Headers["Idempotency-Key"].ShouldBe(first.Headers["Idempotency-Key"]);
        second.Body.ShouldBe(first.Body);
        second.Json.GetProperty("session_id").GetInt64().ShouldBe(session);
    }
}
