using System.Net;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Tests.Clouds;

/// <summary>Tests the proxy with connections in memory and an invented DNS, so that no address is contacted.</summary>
public sealed class PatternProxyTests
{
    private readonly List<IPEndPoint> _connections = [];

    [Theory]
    [InlineData("52.216.0.1")]
    [InlineData("2600:1f18::1")]
    [InlineData("10.20.3.4")]
    public async Task Connect_ToAPublicAddressOrAListedNetwork_ReachesExactlyThatAddress(string address)
    {
        using var inside = new MemoryConnection("CONNECT s3.Cloud.example:443 HTTP/1.1\r\nHost: x\r\n\r\nhello");

        using var outside = await CreateProxy(address).NegotiateAsync(inside, CancellationToken.None);

        _connections.ShouldBe([new IPEndPoint(IPAddress.Parse(address), 443)]);
        inside.Sent.ShouldStartWith("HTTP/1.1 200");
        inside.UnreadBytes.ShouldBe("hello".Length);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    [InlineData("0.0.0.0")]
    [InlineData("169.254.169.254")]
    [InlineData("::ffff:169.254.169.254")]
    [InlineData("64:ff9b::a9fe:a9fe")]
    [InlineData("fe80::1")]
    [InlineData("fd00:ec2::254")]
    [InlineData("10.21.0.1")]
    [InlineData("::ffff:10.21.0.1")]
    [InlineData("172.16.0.1")]
    [InlineData("192.168.1.1")]
    [InlineData("100.100.100.200")]
    [InlineData("52.216.0.1 192.168.1.1")]
    public Task Connect_ToANameWithAnInternalAddress_IsRefused(string addresses) =>
        AssertRefusedAsync(CreateProxy(addresses), "CONNECT s3.cloud.example:443 HTTP/1.1");

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("169.254.169.254")]
    public void Address_OnLoopbackOrLinkLocal_IsRefusedEvenIfAnAdminListsEverything(string address) =>
        new PatternAddressPolicy([IPNetwork.Parse("0.0.0.0/0")]).GetDenialReason(IPAddress.Parse(address)).ShouldNotBeNull();

    [Theory]
    [InlineData("CONNECT cloud.example:443 HTTP/1.1")]
    [InlineData("CONNECT othercloud.example:443 HTTP/1.1")]
    [InlineData("CONNECT s3.cloud.example.other.example:443 HTTP/1.1")]
    [InlineData("CONNECT s3.cloud.example:22 HTTP/1.1")]
    [InlineData("CONNECT 52.216.0.1:443 HTTP/1.1")]
    [InlineData("CONNECT user@s3.cloud.example:443 HTTP/1.1")]
    [InlineData("GET http://s3.cloud.example:443/ HTTP/1.1")]
    public Task Request_OutsideThePattern_IsRefused(string request) => AssertRefusedAsync(CreateProxy("52.216.0.1"), request);

    [Fact]
    public Task Request_ThatIsTooLong_IsRefused() =>
        AssertRefusedAsync(CreateProxy("52.216.0.1"), "CONNECT s3.cloud.example:443 HTTP/1.1\r\n" + new string('x', 9000));

    [Theory]
    [InlineData("*.cloud.example:443", "other.example,localhost")]
    [InlineData("*.s3.cloud.example:443", "other.example,localhost")]
    [InlineData("*.example:443", "localhost")]
    [InlineData("*.mycloud.example:443", "cloud.example,other.example,localhost")]
    public void DirectHosts_OmitANameWhoseSubdomainsNeedTheProxy(string pattern, string expected) =>
        PatternProxy.FormatDirectHosts(["cloud.example:443", "other.example:443", pattern]).ShouldBe(expected);

    [Fact]
    public async Task Connect_ToAnExactEndpoint_CanReachAPrivateAddress()
    {
        using var inside = new MemoryConnection("CONNECT cloud.example:443 HTTP/1.1\r\n\r\n");

        using var outside = await CreateProxy("192.168.1.1", "cloud.example:443").NegotiateAsync(inside, CancellationToken.None);

        _connections.ShouldBe([new IPEndPoint(IPAddress.Parse("192.168.1.1"), 443)]);
    }

    private PatternProxy CreateProxy(string addresses, params string[] exact)
    {
        var resolver = new NetworkTargetResolver(
            EgressAddressPolicy.Default, (_, _) => Task.FromResult(Array.ConvertAll(addresses.Split(' '), IPAddress.Parse)));
        return new(["*.cloud.example:443", .. exact], new([IPNetwork.Parse("10.20.0.0/16")]), resolver)
        {
            Connect = (endpoint, _) =>
            {
                _connections.Add(endpoint);
                return Task.FromResult<IProxyConnection>(new MemoryConnection(""));
            },
        };
    }

    private async Task AssertRefusedAsync(PatternProxy proxy, string request)
    {
        using var inside = new MemoryConnection(request + "\r\n\r\n");

        await Should.ThrowAsync<IOException>(() => proxy.NegotiateAsync(inside, CancellationToken.None));

        _connections.ShouldBeEmpty();
        inside.Sent.ShouldStartWith("HTTP/1.1 403");
        proxy.Refusals.ShouldHaveSingleItem();
    }

    private sealed class MemoryConnection(string received) : IProxyConnection
    {
        private readonly MemoryStream _received = new(Encoding.ASCII.GetBytes(received));

        public string Sent { get; private set; } = "";

        public long UnreadBytes => _received.Length - _received.Position;

        public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
            _received.ReadAsync(buffer, cancellationToken);

        public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
        {
            Sent += Encoding.ASCII.GetString(bytes.Span);
            return ValueTask.CompletedTask;
        }

        public void ShutdownSend() => throw new NotSupportedException();

        public void Dispose() => _received.Dispose();
    }
}
