using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>A span that the OTLP receiver has decoded.</summary>
public sealed record ReceivedSpan
{
    public required string Service { get; init; }
    public required string TraceId { get; init; }
    public required string SpanId { get; init; }
    public required string ParentSpanId { get; init; }
    public required string Name { get; init; }
    public required ulong Start { get; init; }
    public required ulong End { get; init; }
    public required bool IsError { get; init; }
    public required IReadOnlyDictionary<string, string> Attributes { get; init; }

    /// <summary>The trace ID and span ID of each link.</summary>
    public required IReadOnlyList<(string TraceId, string SpanId)> Links { get; init; }
}

/// <summary>Stands in for an OpenTelemetry collector. Receives traces over OTLP/HTTP (protobuf) and stores the spans.</summary>
public sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly WebApplication _app;

    private OtlpReceiver(WebApplication app) => _app = app;

    /// <summary>All spans received so far.</summary>
    public ConcurrentQueue<ReceivedSpan> Spans { get; } = new();

    /// <summary>The environment variables that make a process export its spans to this receiver with a short batch delay.</summary>
    public Dictionary<string, string> ExporterVariables => new()
    {
        ["OTEL_EXPORTER_OTLP_ENDPOINT"] = _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First(),
        ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
        ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
    };

    /// <summary>Starts a receiver on a free port.</summary>
    public static async Task<OtlpReceiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var receiver = new OtlpReceiver(app);
        app.MapPost("/v1/traces", receiver.HandleExportRequestAsync);
        await app.StartAsync();
        return receiver;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    private async Task HandleExportRequestAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        foreach (var resource in ReadNestedMessages(body.ToArray(), 1))
        {
            var service = ParseAttributes(ReadNestedMessages(resource, 1).First(), 1).GetValueOrDefault("service.name", "");
            foreach (var span in ReadNestedMessages(resource, 2).SelectMany(scope => ReadNestedMessages(scope, 2)))
                Spans.Enqueue(ParseSpan(service, span));
        }

        // An empty body is a valid, empty `ExportTraceServiceResponse`.
        context.Response.ContentType = "application/x-protobuf";
    }

    private static ReceivedSpan ParseSpan(string service, ReadOnlyMemory<byte> message)
    {
        var fields = ProtobufField.ParseAll(message).ToLookup(f => f.Number);
        string ReadHexField(int number) => Convert.ToHexStringLower(fields[number].FirstOrDefault().Bytes.Span);
        var status = fields[15].FirstOrDefault().Bytes;
        return new ReceivedSpan
        {
            Service = service,
            TraceId = ReadHexField(1),
            SpanId = ReadHexField(2),
            ParentSpanId = ReadHexField(4),
            Name = Encoding.UTF8.GetString(fields[5].First().Bytes.Span),
            Start = fields[7].First().Value,
            End = fields[8].First().Value,
            IsError = ProtobufField.ParseAll(status).Any(f => f is { Number: 3, Value: 2 }),
            Attributes = ParseAttributes(message, 9),
            Links =
            [
                .. fields[13]
                    .Select(l => ProtobufField.ParseAll(l.Bytes).ToLookup(f => f.Number))
                    .Select(l => (Convert.ToHexStringLower(l[1].First().Bytes.Span), Convert.ToHexStringLower(l[2].First().Bytes.Span))),
            ],
        };
    }

    private static Dictionary<string, string> ParseAttributes(ReadOnlyMemory<byte> message, int fieldNumber)
    {
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in ReadNestedMessages(message, fieldNumber))
        {
            var value = ProtobufField.ParseAll(ReadNestedMessages(pair, 2).FirstOrDefault()).FirstOrDefault();
            attributes[Encoding.UTF8.GetString(ReadNestedMessages(pair, 1).First().Span)] =
                value.Number == 1 ? Encoding.UTF8.GetString(value.Bytes.Span) : value.Value.ToString(CultureInfo.InvariantCulture);
        }

        return attributes;
    }

    private static IEnumerable<ReadOnlyMemory<byte>> ReadNestedMessages(ReadOnlyMemory<byte> message, int fieldNumber) =>
        ProtobufField.ParseAll(message).Where(f => f.Number == fieldNumber).Select(f => f.Bytes);
}
