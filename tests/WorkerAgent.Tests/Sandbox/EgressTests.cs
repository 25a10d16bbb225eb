using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Hazard E08 (outbound connections): a step can reach only the targets that it lists. The tests use real loopback sockets, which their
/// allowlist permits.
/// </summary>
public sealed class EgressTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>, IDisposable
{
    private const string Loopback = "127.0.0.0/8";
    private readonly List<TcpListener> _listeners = [];

    [Fact]
    public async Task ListedTarget_ByNameAndAddress_IsReachedAndNothingElse()
    {
        var listed = Listen();
        var other = Listen();
        var script =
            $"{Connect("localhost", listed)} {Connect("127.0.0.1", listed)} {Connect("127.0.0.1", other)} {Connect("127.0.0.2", listed)} {Connect("10.1.2.3", listed)}";
        (await Lines([$"localhost:{listed}"], script)).ShouldBe(["hello", "hello", "refused", "refused", "unreachable"]);
    }

    [Fact]
    public async Task TwoTargets_AtOtherAddresses_AreToldApart()
    {
        var first = Listen(IPAddress.Parse("127.0.0.5"), "five");
        var second = Listen(IPAddress.Parse("127.0.0.6"), "six");
        var script = $"{Connect("127.0.0.5", first)} {Connect("127.0.0.6", second)} {Connect("127.0.0.5", second)}";
        (await Lines([$"127.0.0.5:{first}", $"127.0.0.6:{second}"], script)).ShouldBe(["five", "six", "refused"]);
    }

    [Fact]
    public async Task AddressOfThisMachine_ThatIsNotLoopback_IsReachedAtItself()
    {
        var own = OwnAddress();
        Assert.SkipWhen(own is null, "needs a network interface other than loopback");
        var port = Listen(own, "own");
        (await Lines([$"{own}:{port}"], Connect(own.ToString(), port))).ShouldBe(["own"]);
    }

    [Fact]
    public async Task BigAnswer_PassesWhole_AndHalfClosedConnectionsGoOn()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _listeners.Add(listener);
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var serving = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync();
            await using var stream = client.GetStream();
            var asked = await new StreamReader(stream).ReadToEndAsync();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(new string('x', 3_000_000) + asked));
        });
        var script =
            $"use IO::Socket::INET; $s=IO::Socket::INET->new(PeerAddr=>\"127.0.0.1:{port}\"); print $s \"end\"; $s->shutdown(1); local $/; $a=<$s>; print length($a), substr($a,-3), \"\\n\";";
        (await Lines([$"127.0.0.1:{port}"], $"perl -e '{script}'")).ShouldBe(["3000003end"]);
        await serving.WaitAsync(SandboxFixture.Generous);
    }

    [Fact]
    public async Task DatagramsAbstractSocketsAndNameServers_LeadNowhere()
    {
        using var udp = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var name = "cavra-egress-" + Guid.NewGuid().ToString("N");
        using var unix = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        unix.Bind(new UnixDomainSocketEndPoint("\0" + name));
        unix.Listen(1);
        var listed = Listen();
        var port = ((IPEndPoint)udp.Client.LocalEndPoint!).Port;
        var script =
            $"perl -MIO::Socket::INET -e '$s=IO::Socket::INET->new(Proto=>\"udp\",PeerAddr=>\"127.0.0.1:{port}\"); print $s \"x\"; print \"sent\\n\"';"
            + $"perl -MSocket -e 'socket($s,AF_UNIX,SOCK_STREAM,0); print connect($s,pack_sockaddr_un(\"\\0{name}\")) ? \"open\" : \"refused\", \"\\n\"';"
            + "getent hosts example.org || echo unknown; wc -l </proc/net/dev";
        var lines = await Lines([$"127.0.0.1:{listed}"], script);
        lines.ShouldBe(["sent", "refused", "unknown", "3"]);
        udp.Available.ShouldBe(0);
        unix.Poll(0, SelectMode.SelectRead).ShouldBeFalse();
    }

    [Theory]
    [InlineData("127.0.0.1:80", "loopback")]
    [InlineData("localhost:80", "loopback")]
    [InlineData("[::1]:80", "loopback")]
    [InlineData("[::ffff:127.0.0.1]:80", "loopback")]
    [InlineData("[64:ff9b::7f00:1]:80", "loopback")]
    [InlineData("169.254.169.254:80", "link-local")]
    [InlineData("[fe80::1]:80", "link-local")]
    [InlineData("[fd00:ec2::254]:80", "metadata")]
    [InlineData("0.0.0.0:80", "an unspecified address")]
    [InlineData("255.255.255.255:80", "not a unicast address")]
    public async Task RefusedAddress_StopsTheStep(string target, string why)
    {
        var end = await Run([target], "true", allow: "");
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.SandboxError));
        var detail = end.Detail.ShouldNotBeNull();
        detail.ShouldContain("sandbox.egress_by_list");
        detail.ShouldContain(why);
    }

    [Fact]
    public async Task NameThatDoesNotResolve_IsSaidAndNotReached()
    {
        var observer = new RecordingObserver();
        var end = await Run(["no-such-host.invalid:5432"], "getent hosts no-such-host.invalid || echo unknown", Loopback, observer);
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        observer.Text("stdout").ShouldBe("unknown\n");
        observer.Text("status").ShouldContain("no-such-host.invalid does not resolve");
    }

    [Fact]
    public async Task RebindingName_IsAskedOnce_AndOneBadAddressSpoilsIt()
    {
        var answers = new Queue<IPAddress[]>([
            [IPAddress.Parse("10.0.0.9")],
            [IPAddress.Loopback],
            [IPAddress.Parse("10.0.0.9"), IPAddress.Parse("169.254.169.254")],
        ]);
        var resolver = new NetworkTargetResolver(EgressAddressPolicy.Default, (_, _) => Task.FromResult(answers.Dequeue()));
        var resolved = await resolver.ResolveTargetsAsync(["db:5432"], CancellationToken.None);
        resolved.Pinned.ShouldBe([new PinnedNetworkTarget("db", IPAddress.Parse("10.0.0.9"), 5432)]);
        NetworkTargetResolver.BuildHostsFile(resolved.Pinned).ShouldStartWith("10.0.0.9 db\n");
        for (var i = 0; i < 2; i++)
            (await Should.ThrowAsync<SandboxException>(() => resolver.ResolveTargetsAsync(["db:5432"], CancellationToken.None))).Control.ShouldBe(
                SandboxControlNames.EgressByList
            );
    }

    public void Dispose() => _listeners.ForEach(listener => listener.Dispose());

    private static string Connect(string host, int port) =>
        $"perl -MIO::Socket::INET -e '$s=IO::Socket::INET->new(PeerAddr=>\"{host}:{port}\",Timeout=>5); print $s ? scalar(<$s>) : $!{{ENETUNREACH}} ? \"unreachable\\n\" : \"refused\\n\"';";

    private static IPAddress? OwnAddress() =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(face => face.GetIPProperties().UnicastAddresses)
            .Select(own => own.Address)
            .FirstOrDefault(
                address => address.AddressFamily == AddressFamily.InterNetwork && EgressAddressPolicy.Default.GetDenialReason(address) is null);

    private int Listen(IPAddress? at = null, string greeting = "hello")
    {
        var listener = new TcpListener(at ?? IPAddress.Loopback, 0);
        listener.Start();
        _listeners.Add(listener);
        _ = Greet(listener, greeting);
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static async Task Greet(TcpListener listener, string greeting)
    {
        try
        {
            while (true)
            {
                using var client = await listener.AcceptTcpClientAsync();
                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(greeting + "\n"));
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The listener was disposed.
        }
    }

    private async Task<string[]> Lines(ImmutableArray<string> network, string script)
    {
        var observer = new RecordingObserver();
        var end = await Run(network, script, Loopback, observer);
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail + observer.Text("stderr"));
        return observer.Text("stdout").Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private Task<StepExecutionResult> Run(ImmutableArray<string> network, string script, string allow, RecordingObserver? observer = null) =>
        sandbox.Executor(allow).RunStepAsync(
            new StepExecution
            {
                Command = new StepCommand { Argv = [script], Shell = true },
                Profile = SandboxProfile.FindByName("prod-standard")!,
                WorkFolder = sandbox.NewWorkFolder(),
                Timeout = TimeSpan.FromMinutes(1),
                Network = network,
            },
            observer ?? new RecordingObserver(),
            CancellationToken.None).WaitAsync(SandboxFixture.Generous, CancellationToken.None);
}
