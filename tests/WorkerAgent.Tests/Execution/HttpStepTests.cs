using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests steps with <c>connector: http</c> in real sandboxes against a real HTTP server.</summary>
public sealed class HttpStepTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private readonly string _folder = sandbox.CreateWorkFolder();

    [Fact]
    public async Task HttpStep_PostWithToken_SendsTokenAndBody()
    {
        await using var server = await StartServerAsync(async context =>
        {
            using var body = new StreamReader(context.Request.Body);
            await context.Response.WriteAsync($"{context.Request.Method} {context.Request.Headers.Authorization} {await body.ReadToEndAsync()}");
        });

        var (result, observer) = await RunHttpStepAsync("POST", server.Urls.Single() + "/x", "--json", """{"a": 1}""", "--token", "TOKEN");

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        observer.GetText("stdout").ShouldBe("""POST Bearer s3cret {"a": 1}""".Replace("s3cret", "***", StringComparison.Ordinal));
        observer.GetText("stderr").ShouldStartWith("200 OK");
    }

    [Fact]
    public async Task HttpStep_UserAgent_UsesDefaultUnlessStepSetsIt()
    {
        await using var server = await StartServerAsync(context => context.Response.WriteAsync(context.Request.Headers.UserAgent.ToString()));
        var address = server.Urls.Single();

        var (_, defaultOutput) = await RunHttpStepAsync("GET", address);
        var (_, customOutput) = await RunHttpStepAsync("GET", address, "user-agent: ops/1 (night shift)");

        defaultOutput.GetText("stdout").ShouldMatch(@"^cavra-actors/\d+\.\d+\.\d+$");
        customOutput.GetText("stdout").ShouldBe("ops/1 (night shift)");
    }

    [Fact]
    public async Task HttpStep_UnexpectedStatus_Fails()
    {
        await using var server = await StartServerAsync(context =>
        {
            context.Response.StatusCode = 503;
            return context.Response.WriteAsync("down");
        });

        var (result, observer) = await RunHttpStepAsync("GET", server.Urls.Single());

        (result.Outcome, result.ExitCode).ShouldBe((StepOutcome.Failed, 1));
        observer.GetText("stdout").ShouldBe("down");
        observer.GetText("stderr").ShouldContain("expected a status from 200 to 299");
    }

    [Theory]
    [InlineData("text/plain; charset=iso-8859-1", "gr\u00FC\u00DFe")]
    [InlineData("text/plain; charset=\"windows-1251\"", "\u043F\u0440\u0438\u0432\u0435\u0442")]
    [InlineData("text/plain; charset=utf-16", "\u65E5\u672C")]
    [InlineData("application/json; charset=utf8", "{\"a\": \"\u00E9\"}")]
    public async Task HttpStep_ResponseWithCharset_PrintsUtf8(string contentType, string text)
    {
        await using var server = await StartServerAsync(async context =>
        {
            context.Response.Headers.ContentType = contentType;
            var charset = contentType.Split('=')[1].Trim('"');
            var encoding = CodePagesEncodingProvider.Instance.GetEncoding(charset) ?? Encoding.GetEncoding(charset == "utf8" ? "utf-8" : charset);
            await context.Response.Body.WriteAsync(encoding.GetBytes(text));
        });

        var (result, observer) = await RunHttpStepAsync("GET", server.Urls.Single());

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        observer.GetText("stdout").ShouldBe(text);
    }

    [Fact]
    public async Task HttpStep_LinkHeader_IsPrintedAndSavedWithoutCookies()
    {
        await using var server = await StartServerAsync(context =>
        {
            context.Response.Headers.Link = "<https://api-1/items?page=2>; rel=\"next\"";
            context.Response.Headers.SetCookie = "session=abc";
            return context.Response.WriteAsync("[]");
        });

        var (result, observer) = await RunHttpStepAsync("GET", server.Urls.Single(), "--headers", "answer.txt");

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        observer.GetText("stderr").ShouldContain("Link: <https://api-1/items?page=2>; rel=\"next\"");
        var savedHeaders = await File.ReadAllTextAsync(Path.Combine(_folder, "answer.txt"));
        savedHeaders.ShouldSatisfyAllConditions(k => k.ShouldContain("page=2"), k => k.ShouldNotContain("session"));
    }

    [Fact]
    public async Task HttpStep_PrivateCa_IsTrustedOnlyWithCaOption()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = CreateCertificate("CN=Own", key, issuer: null);
        using var service = CreateCertificate("CN=Service", key, authority);
        await File.WriteAllTextAsync(Path.Combine(_folder, "ca.pem"), authority.ExportCertificatePem());
        await using var server = await StartServerAsync(context => context.Response.WriteAsync("in"), service);
        var address = server.Urls.Single();

        var (trusted, trustedOutput) = await RunHttpStepAsync("GET", address, "--ca", "ca.pem");
        var (untrusted, untrustedOutput) = await RunHttpStepAsync("GET", address);
        var (missingCa, missingCaOutput) = await RunHttpStepAsync("GET", address, "--ca", "none.pem");

        (trusted.Outcome, trustedOutput.GetText("stdout")).ShouldBe((StepOutcome.Succeeded, "in"), trustedOutput.GetText("stderr"));
        untrusted.Outcome.ShouldBe(StepOutcome.Failed);
        untrustedOutput.GetText("stderr").ShouldContain("--ca FILE");
        (missingCa.Outcome, missingCa.ExitCode).ShouldBe((StepOutcome.Failed, 2));
        missingCaOutput.GetText("stderr").ShouldContain("none.pem");
    }

    [Theory]
    [InlineData("GET", 3, StepOutcome.Succeeded)]
    [InlineData("POST", 1, StepOutcome.Failed)]
    public async Task HttpStep_RetryAfter_RetriesOnlySafeMethods(string method, int expectedRequests, StepOutcome outcome)
    {
        var requests = 0;
        await using var server = await StartServerAsync(context =>
        {
            if (++requests == 3)
                return context.Response.WriteAsync("here");
            context.Response.StatusCode = requests == 1 ? 503 : 429;
            context.Response.Headers.RetryAfter = requests == 1 ? "0" : "Thu, 01 Jan 1970 00:00:00 GMT";
            return context.Response.WriteAsync("busy");
        });

        var (result, observer) = await RunHttpStepAsync(method, server.Urls.Single());

        (result.Outcome, requests).ShouldBe((outcome, expectedRequests), observer.GetText("stderr"));
        observer.GetText("stdout").ShouldBe(outcome == StepOutcome.Succeeded ? "here" : "busy");
    }

    [Fact]
    public async Task HttpStep_RetryAfterExceedsTimeout_Fails()
    {
        await using var server = await StartServerAsync(context =>
        {
            context.Response.StatusCode = 503;
            context.Response.Headers.RetryAfter = "3600";
            return Task.CompletedTask;
        });

        var (result, observer) = await RunHttpStepAsync("GET", server.Urls.Single());

        result.Outcome.ShouldBe(StepOutcome.Failed);
        observer.GetText("stderr").ShouldMention("3600 s ... time out");
    }

    /// <summary>The server may still process a request after the client has stopped waiting for the response.</summary>
    [Theory]
    [InlineData("POST", StepOutcome.Unknown)]
    [InlineData("DELETE", StepOutcome.Unknown)]
    [InlineData("GET", StepOutcome.Failed)]
    public async Task HttpStep_CancelledOrDisconnected_ReportsUnknownIfMutating(string method, StepOutcome outcome)
    {
        using var cancellation = new CancellationTokenSource();
        await using var server = await StartServerAsync(async context =>
        {
            if (context.Request.Path == "/cut")
                context.Abort();
            else
                await cancellation.CancelAsync();
            var aborted = new TaskCompletionSource();
            await using var _ = context.RequestAborted.Register(aborted.SetResult);
            await aborted.Task;
        });

        var (cancelled, _) = await RunHttpStepAsync(cancellation.Token, method, server.Urls.Single());
        var (disconnected, _) = await RunHttpStepAsync(method, server.Urls.Single() + "/cut");

        (cancelled.Outcome, cancelled.Reason).ShouldBe((outcome, StepReason.Cancelled), cancelled.Detail);
        (disconnected.Outcome, disconnected.Reason)
            .ShouldBe((outcome, outcome == StepOutcome.Unknown ? StepReason.ConnectionLost : StepReason.ExitCode), disconnected.Detail);
    }

    [Fact]
    public async Task HttpStep_ConnectionRefused_ReportsPostAsNotRun()
    {
        // Reserve a port without listening on it.
        using var closedSocket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closedSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = $"http://{closedSocket.LocalEndPoint}";

        var (postResult, _) = await RunHttpStepAsync("POST", address);
        var (getResult, _) = await RunHttpStepAsync("GET", address);

        (postResult.Outcome, postResult.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), postResult.Detail);
        (getResult.Outcome, getResult.ExitCode).ShouldBe((StepOutcome.Failed, 1), getResult.Detail);
    }

    private Task<(StepExecutionResult End, RecordingStepObserver Seen)> RunHttpStepAsync(params string[] arguments) =>
        RunHttpStepAsync(CancellationToken.None, arguments);

    private async Task<(StepExecutionResult End, RecordingStepObserver Seen)> RunHttpStepAsync(
        CancellationToken cancellationToken, params string[] arguments)
    {
        var command = new StepCommand { Argv = [.. arguments] };
        var observer = new RecordingStepObserver();
        var secret = "s3cret"u8.ToArray();
        var address = new Uri(arguments[1]);
        var step = new StepExecution
        {
            Command = command,
            Planned = new PlannedStep
            {
                Number = 1,
                Name = "http",
                Phase = StepPhase.Main,
                Command = command,
                Connector = "http",
                SandboxProfile = "dev-flex",
                Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "", Revision = "" },
                Digest = "",
            },
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = _folder,
            Timeout = TimeSpan.FromMinutes(1),
            Network = [$"{address.Host}:{address.Port}"],
            SecretEnvironment = [new SecretVariable("TOKEN", secret)],
        };
        using var secretRegistration = step.Redactor.RegisterSecret("token", secret);
        return (await sandbox.CreateExecutor("127.0.0.0/8").RunStepAsync(step, observer, cancellationToken).WaitAsync(SandboxFixture.WaitTimeout), observer);
    }

    private static async Task<WebApplication> StartServerAsync(RequestDelegate handler, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (certificate is not null)
                port.UseHttps(certificate);
        }));
        var server = builder.Build();
        server.Run(handler);
        await server.StartAsync();
        return server;
    }

    private static X509Certificate2 CreateCertificate(string subject, ECDsa key, X509Certificate2? issuer)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, hasPathLengthConstraint: false, 0, critical: true));
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var (notBefore, notAfter) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        if (issuer is null)
            return request.CreateSelfSigned(notBefore, notAfter);
        using var signed = request.Create(issuer, notBefore, new DateTimeOffset(issuer.NotAfter), [1]);
        return signed.CopyWithPrivateKey(key);
    }
}
