using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>
/// An HTTPS server on loopback that stands in for what the test cluster lacks: a kubelet's <c>exec</c> and log endpoints, an admission
/// webhook that rejects everything, and an API server that has aggregated APIs and drops all other requests.
/// </summary>
internal sealed class ClusterPeerStandIn(WebApplication app, string certificatePem) : IAsyncDisposable
{
    internal Uri Address => new(app.Urls.Single());

    internal string CertificatePem => certificatePem;

    internal int DroppedRequests { get; private set; }

    /// <summary>A followed log prints its second line, and ends, when this completes.</summary>
    internal TaskCompletionSource ContinueLog { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns the output of a command in a pod. By default, the output is the command itself.</summary>
    internal Func<string[], Task<string>> RunCommand { get; set; } = command => Task.FromResult(string.Join(' ', command) + ": ");

    internal static async Task<ClusterPeerStandIn> StartAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stand-in", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("api.stand-in.test");
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(options => options.Listen(IPAddress.Loopback, 0, endpoint =>
        {
            endpoint.Protocols = HttpProtocols.Http1;
            endpoint.UseHttps(certificate);
        }));
        var app = builder.Build();
        var standIn = new ClusterPeerStandIn(app, certificate.ExportCertificatePem());
        app.Run(standIn.HandleAsync);
        await app.StartAsync();
        return standIn;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    /// <summary>Speaks just enough SPDY/3.1 to run the command and copy standard input to standard output.</summary>
    private async Task ExecAsync(HttpContext context)
    {
        context.Response.Headers.Upgrade = "SPDY/3.1";
        context.Response.Headers["X-Stream-Protocol-Version"] = "v4.channel.k8s.io";
        var connection = await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
        // The client opens the error, input, output and error output streams, in this order. Only `exec -i` has the input.
        var hasInput = context.Request.Query.ContainsKey("input");
        uint[] streams = hasInput ? [1, 3, 5, 7] : [1, 3, 5];
        var output = new List<byte>(Encoding.UTF8.GetBytes(await RunCommand([.. context.Request.Query["command"].OfType<string>()])));
        var header = new byte[8];
        while (true)
        {
            await connection.ReadExactlyAsync(header);
            var payload = new byte[BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4)) & 0xffffff];
            await connection.ReadExactlyAsync(payload);
            // Answer SYN_STREAM with a SYN_REPLY. Its header count of zero is a stored block in one zlib stream.
            if (header is [0x80, 3, 0, 1, ..])
                await WriteFrameAsync(0x80030002, 0,
                    [.. payload[..4], .. payload[3] == 1 ? [0x78, 1] : Array.Empty<byte>(), 0, 4, 0, 0xfb, 0xff, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]);
            if (header is [0, 0, 0, 3, ..])
                output.AddRange(payload);
            if (hasInput ? header is [0, 0, 0, 3, 1, ..] : header is [0x80, 3, 0, 1, ..] && payload[3] == streams[^1])
                break;
        }

        await WriteFrameAsync(streams[^2], 0, [.. output]);
        foreach (var stream in streams)
            await WriteFrameAsync(stream, 1, []);
        await connection.CopyToAsync(Stream.Null);

        async Task WriteFrameAsync(uint start, uint flags, byte[] payload)
        {
            var frame = new byte[8];
            BinaryPrimitives.WriteUInt32BigEndian(frame, start);
            BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(4), (flags << 24) | (uint)payload.Length);
            await connection.WriteAsync((byte[])[.. frame, .. payload]);
        }
    }

    private async Task HandleAsync(HttpContext context)
    {
        switch (context.Request.Path.Value!.Split('/'))
        {
            case [_, "exec", ..]:
                await ExecAsync(context);
                break;
            case [_, "containerLogs", ..]:
                await context.Response.WriteAsync("first line\n");
                await ContinueLog.Task.WaitAsync(context.RequestAborted);
                await context.Response.WriteAsync("second line\n");
                break;
            case [_, "admit"]:
                var uid = (await JsonNode.ParseAsync(context.Request.Body))!["request"]!["uid"];
                context.Response.ContentType = "application/json";
                await context.Response.WriteAsync($$"""
                    {"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview",
                     "response":{"uid":"{{uid}}","allowed":false,"status":{"message":"changes are frozen until Monday"} } }
                    """);
                break;
            case [_, "api"]:
                await context.Response.WriteAsync("{}");
                break;
            case [.., "apiservices", _]:
                await context.Response.WriteAsync("""{"spec":{"service":{"name":"extension"}}}""");
                break;
            default:
                DroppedRequests++;
                context.Abort();
                break;
        }
    }
}
