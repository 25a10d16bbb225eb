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
    private readonly string _folder = sandbox.NewWorkFolder();

    [Fact]
    public async Task SendsTokenAndBody_AndPrintsTheAnswer()
    {
        await using var server = await Serve(async context =>
        {
            using var body = new StreamReader(context.Request.Body);
            await context.Response.WriteAsync($"{context.Request.Method} {context.Request.Headers.Authorization} {await body.ReadToEndAsync()}");
        });

        var (end, seen) = await Run("POST", server.Urls.Single() + "/x", "--json", """{"a": 1}""", "--token", "TOKEN");

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        seen.Text("stdout").ShouldBe("""POST Bearer s3cret {"a": 1}""".Replace("s3cret", "***", StringComparison.Ordinal));
        seen.Text("stderr").ShouldStartWith("200 OK");
    }

    [Fact]
    public async Task SaysWhoAsks_UnlessTheStepDoes()
    {
        await using var server = await Serve(context => context.Response.WriteAsync(context.Request.Headers.UserAgent.ToString()));
        var address = server.Urls.Single();

        var (_, own) = await Run("GET", address);
        var (_, given) = await Run("GET", address, "user-agent: ops/1 (night shift)");

        own.Text("stdout").ShouldMatch(@"^cavra-actors/\d+\.\d+\.\d+$");
        given.Text("stdout").ShouldBe("ops/1 (night shift)");
    }

    [Fact]
    public async Task WithAnotherStatusThanExpected_Fails()
    {
        await using var server = await Serve(context =>
        {
            context.Response.StatusCode = 503;
            return context.Response.WriteAsync("down");
        });

        var (end, seen) = await Run("GET", server.Urls.Single());

        (end.Outcome, end.ExitCode).ShouldBe((StepOutcome.Failed, 1));
        seen.Text("stdout").ShouldBe("down");
        seen.Text("stderr").ShouldContain("expected a status from 200 to 299");
    }

    [Theory]
    [InlineData("text/plain; charset=iso-8859-1", "gr\u00FC\u00DFe")]
    [InlineData("text/plain; charset=\"windows-1251\"", "\u043F\u0440\u0438\u0432\u0435\u0442")]
    [InlineData("text/plain; charset=utf-16", "\u65E5\u672C")]
    [InlineData("application/json; charset=utf8", "{\"a\": \"\u00E9\"}")]
    public async Task BodyInACharset_IsPrintedAsUtf8(string type, string text)
    {
        await using var server = await Serve(async context =>
        {
            context.Response.Headers.ContentType = type;
            var charset = type.Split('=')[1].Trim('"');
            var encoding = CodePagesEncodingProvider.Instance.GetEncoding(charset) ?? Encoding.GetEncoding(charset == "utf8" ? "utf-8" : charset);
            await context.Response.Body.WriteAsync(encoding.GetBytes(text));
        });

        var (end, seen) = await Run("GET", server.Urls.Single());

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        seen.Text("stdout").ShouldBe(text);
    }

    [Fact]
    public async Task Headers_ThatLeadOn_AreShown_AndCanBeKept()
    {
        await using var server = await Serve(context =>
        {
            context.Response.Headers.Link = "<https://api-1/items?page=2>; rel=\"next\"";
            context.Response.Headers.SetCookie = "session=abc";
            return context.Response.WriteAsync("[]");
        });

        var (end, seen) = await Run("GET", server.Urls.Single(), "--headers", "answer.txt");

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        seen.Text("stderr").ShouldContain("Link: <https://api-1/items?page=2>; rel=\"next\"");
        var kept = await File.ReadAllTextAsync(Path.Combine(_folder, "answer.txt"));
        kept.ShouldSatisfyAllConditions(k => k.ShouldContain("page=2"), k => k.ShouldNotContain("session"));
    }

    [Fact]
    public async Task ServiceWithItsOwnAuthority_IsTrustedWhereTheStepNamesThat_AndByItsNameOnly()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = Certificate("CN=Own", key, issuer: null);
        using var service = Certificate("CN=Service", key, authority);
        await File.WriteAllTextAsync(Path.Combine(_folder, "ca.pem"), authority.ExportCertificatePem());
        await using var server = await Serve(context => context.Response.WriteAsync("in"), service);
        var address = server.Urls.Single();

        var (known, seen) = await Run("GET", address, "--ca", "ca.pem");
        var (unknown, said) = await Run("GET", address);
        var (missing, named) = await Run("GET", address, "--ca", "none.pem");

        (known.Outcome, seen.Text("stdout")).ShouldBe((StepOutcome.Succeeded, "in"), seen.Text("stderr"));
        unknown.Outcome.ShouldBe(StepOutcome.Failed);
        said.Text("stderr").ShouldContain("--ca FILE");
        (missing.Outcome, missing.ExitCode).ShouldBe((StepOutcome.Failed, 2));
        named.Text("stderr").ShouldContain("none.pem");
    }

    [Theory]
    [InlineData("GET", 3, StepOutcome.Succeeded)]
    [InlineData("POST", 1, StepOutcome.Failed)]
    public async Task BusyService_ThatSaysWhen_IsAskedAgain_WhereThatChangesNothing(string method, int asked, StepOutcome outcome)
    {
        var requests = 0;
        await using var server = await Serve(context =>
        {
            if (++requests == 3)
                return context.Response.WriteAsync("here");
            context.Response.StatusCode = requests == 1 ? 503 : 429;
            context.Response.Headers.RetryAfter = requests == 1 ? "0" : "Thu, 01 Jan 1970 00:00:00 GMT";
            return context.Response.WriteAsync("busy");
        });

        var (end, seen) = await Run(method, server.Urls.Single());

        (end.Outcome, requests).ShouldBe((outcome, asked), seen.Text("stderr"));
        seen.Text("stdout").ShouldBe(outcome == StepOutcome.Succeeded ? "here" : "busy");
    }

    [Fact]
    public async Task BusyService_ThatWantsMoreTimeThanTheStepHas_IsTheAnswer()
    {
        await using var server = await Serve(context =>
        {
            context.Response.StatusCode = 503;
            context.Response.Headers.RetryAfter = "3600";
            return Task.CompletedTask;
        });

        var (end, seen) = await Run("GET", server.Urls.Single());

        end.Outcome.ShouldBe(StepOutcome.Failed);
        seen.Text("stderr").ShouldContain("3600 s, but the step would time out before then");
    }

    /// <summary>The server may still process a request after the client has stopped waiting for the response.</summary>
    [Theory]
    [InlineData("POST", StepOutcome.Unknown)]
    [InlineData("DELETE", StepOutcome.Unknown)]
    [InlineData("GET", StepOutcome.Failed)]
    public async Task StepThatIsStopped_OrLosesItsConnection_SaysWhatIsKnown(string method, StepOutcome outcome)
    {
        using var stop = new CancellationTokenSource();
        await using var server = await Serve(async context =>
        {
            if (context.Request.Path == "/cut")
                context.Abort();
            else
                await stop.CancelAsync();
            var gone = new TaskCompletionSource();
            await using var _ = context.RequestAborted.Register(gone.SetResult);
            await gone.Task;
        });

        var (stopped, _) = await Run(stop.Token, method, server.Urls.Single());
        var (cut, _) = await Run(method, server.Urls.Single() + "/cut");

        (stopped.Outcome, stopped.Reason).ShouldBe((outcome, StepReason.Cancelled), stopped.Detail);
        (cut.Outcome, cut.Reason).ShouldBe((outcome, outcome == StepOutcome.Unknown ? StepReason.ConnectionLost : StepReason.ExitCode), cut.Detail);
    }

    [Fact]
    public async Task RequestToNobody_WasNotSent()
    {
        // Reserve a port without listening on it.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = $"http://{closed.LocalEndPoint}";

        var (change, _) = await Run("POST", address);
        var (look, _) = await Run("GET", address);

        (change.Outcome, change.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), change.Detail);
        (look.Outcome, look.ExitCode).ShouldBe((StepOutcome.Failed, 1), look.Detail);
    }

    private Task<(StepExecutionResult End, RecordingObserver Seen)> Run(params string[] words) => Run(CancellationToken.None, words);

    private async Task<(StepExecutionResult End, RecordingObserver Seen)> Run(CancellationToken stop, params string[] words)
    {
        var command = new StepCommand { Argv = [.. words] };
        var observer = new RecordingObserver();
        var secret = "s3cret"u8.ToArray();
        var address = new Uri(words[1]);
        var run = new StepExecution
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
        using var masked = run.Redactor.RegisterSecret("token", secret);
        return (await sandbox.Executor("127.0.0.0/8").RunStepAsync(run, observer, stop).WaitAsync(SandboxFixture.Generous), observer);
    }

    private static async Task<WebApplication> Serve(RequestDelegate answer, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (certificate is not null)
                port.UseHttps(certificate);
        }));
        var server = builder.Build();
        server.Run(answer);
        await server.StartAsync();
        return server;
    }

    private static X509Certificate2 Certificate(string name, ECDsa key, X509Certificate2? issuer)
    {
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, hasPathLengthConstraint: false, 0, critical: true));
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var (from, to) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        if (issuer is null)
            return request.CreateSelfSigned(from, to);
        using var signed = request.Create(issuer, from, to, [1]);
        return signed.CopyWithPrivateKey(key);
    }
}
