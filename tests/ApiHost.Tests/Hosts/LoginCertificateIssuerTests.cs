using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Agents;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hosts;

/// <summary>Tests which scripts a certificate allows around an upgrade (ADR 31).</summary>
[Collection(ApiCollection.Name)]
public sealed class LoginCertificateIssuerTests(ApiFixture fixture)
{
    private const string Key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";
    private const string AnyScript = "in *) eval";
    private const string OneScript = """case " [0-9a-f]{64} " in \*" """;
    private const int Outdated = FormatLevel.Newest - 1;

    private static readonly TimeSpan Backdating = TimeSpan.FromMinutes(5);
    private static readonly string[] Capabilities = ["ssh-certificates"];

    [Theory]
    [InlineData(40, 40)]
    [InlineData(3600, 300)]
    public async Task StepFromBeforeTheUpgrade_OnOutdatedWorker_RunsAnyScriptUntilItsDeadline(int secondsLeft, int lifetime)
    {
        var certificate = (await IssueAsync(Outdated, secondsLeft)).ShouldNotBeNull();

        certificate.ForcedCommand.ShouldNotBeNull().ShouldContain(AnyScript);
        (certificate.ValidUntil - certificate.ValidFrom - Backdating).ShouldBe(TimeSpan.FromSeconds(lifetime));
        certificate.Principals.ShouldBe(["deploy", "deploy@web-1"]);
        certificate.AllowsPortForwarding.ShouldBeFalse();
    }

    [Fact]
    public async Task StepFromBeforeTheUpgrade_PastItsDeadline_GetsNoCertificate() => (await IssueAsync(Outdated, secondsLeft: 0)).ShouldBeNull();

    [Theory]
    [InlineData(FormatLevel.Newest)]
    [InlineData(null)]
    public async Task StepFromBeforeTheUpgrade_OnCurrentOrCustomWorker_RunsOneScript(int? format) =>
        (await IssueAsync(format, secondsLeft: 40))!.ForcedCommand!.ShouldMatch(OneScript);

    [Fact]
    public async Task CurrentStep_WorkerThenClaimsAnotherFormat_RunsOneScript() =>
        (await IssueAsync(Outdated, secondsLeft: null))!.ForcedCommand!.ShouldMatch(OneScript);

    /// <summary>Starts a step, registers its worker again with the format, and returns the certificate for its login.</summary>
    /// <param name="secondsLeft">If set, the run reports its step as sent before an upgrade, as in <c>ScriptFormatRulesTests</c>.</param>
    private async Task<SshCertificate?> IssueAsync(int? format, int? secondsLeft)
    {
        var tenant = fixture.CreateTenant();
        var host = new { address = "127.0.0.1", user = "deploy", environment = "dev", certificate = true, host_keys = (string[])[Key] };
        (await tenant.Admin.PostAsync("/api/v1/host-ca", new { })).Status.ShouldBe(200);
        (await tenant.Admin.PutAsync("/api/v1/hosts/web-1", host)).Status.ShouldBe(201);
        await tenant.SaveRunbookAsync("rb-login", "  - {name: Read, hosts: web-1, command: [uptime], confidence_score: 0.99}\n");
        var id = $"w-{tenant.Name}";
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, id, tenant.Name, hasSsh: true, capabilities: Capabilities);
        var session = await tenant.StartSessionAsync("rb-login");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");

        var registration = JsonSerializer.SerializeToNode(TestWorker.CreateRegistration(hasSsh: true, capabilities: Capabilities))!;
        registration["labels"] = format is null ? [] : new JsonObject { ["plan_format"] = "any", [FormatLevel.Label] = $"{format}" };
        (await worker.Http.PostAsync("/api/v1/agent/register", registration)).Status.ShouldBe(200);

        SshCertificate? certificate = null;
        var signer = InterfaceStandIn.CreateProxy<ISshCertificateSigner>((_, arguments) =>
        {
            certificate = (SshCertificate)arguments[1]!;
            return Task.FromResult<ImmutableArray<SignedCertificate>>([new("line", "1", "authority")]);
        });
        var issuer = ActivatorUtilities.CreateInstance<LoginCertificateIssuer>(fixture.Host.Api.Services, WrapGrains(secondsLeft), signer);
        var run = new CredentialRun { SessionId = new(session), AssignmentId = new($"{command["assignment_id"]}"), StepNumber = 1, Attempt = 1 };
        await issuer.IssueCertificatesAsync(new(worker.Id), new(run, "web-1", "web-1", new('0', 32), Key, CertifiedCall.Step));
        return certificate;
    }

    private IGrainFactory WrapGrains(int? secondsLeft)
    {
        var grains = fixture.Host.Api.Services.GetRequiredService<IGrainFactory>();
        return secondsLeft is null ? grains : InterfaceStandIn.CreateProxy<IGrainFactory>((method, arguments) =>
        {
            var grain = method.Invoke(grains, arguments);
            return grain is IExecutionSession session ? WrapSession(session, TimeSpan.FromSeconds(secondsLeft.Value)) : grain;
        });
    }

    private static IExecutionSession WrapSession(IExecutionSession session, TimeSpan timeLeft)
    {
        return InterfaceStandIn.CreateProxy<IExecutionSession>((method, arguments) =>
        {
            var result = method.Invoke(session, arguments);
            return result is Task<LoginPermit> permit ? MarkAsync(permit) : result;
        });

        async Task<LoginPermit> MarkAsync(Task<LoginPermit> permit) => await permit with { TimeLeftAfterUpgrade = timeLeft };
    }
}
