using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Sessions;

/// <summary>
/// Reads and writes the JSON of plans as streams. The largest plan is about 20 MB of JSON, which must not be held in a string or in a pooled
/// buffer. Steps are interned while they are read (<see cref="PlanInterner"/>), so their duplicate parts are short-lived.
/// </summary>
public static class PlanJson
{
    /// <summary>The maximum size of the JSON in compressed steps.</summary>
    public const int MaxDecompressedBytes = 256 << 20;

    // Higher levels take several times as long and save little, because most of the remaining bytes are digests.
    private const int BrotliQuality = 2;

    private static readonly AsyncLocal<PlanInterner?> CurrentInterner = new();
    private static readonly JsonSerializerOptions InterningOptions = new(WireJson.Options) { Converters = { new InterningStepConverter() } };

    /// <summary>Returns the SHA-256 digest (hex) of the plan's JSON.</summary>
    public static string ComputeDigest(SessionPlan plan)
    {
        using var hash = SHA256.Create();
        using (var stream = new CryptoStream(Stream.Null, hash, CryptoStreamMode.Write))
            JsonSerializer.Serialize(stream, plan, WireJson.Options);
        return Convert.ToHexStringLower(hash.Hash!);
    }

    /// <summary>Reads a stored plan, and replaces the aliases among its capabilities. It keeps its digest, to which its runs refer.</summary>
    public static async Task<SessionPlan> ReadPlanAsync(Stream json, CancellationToken cancellationToken)
    {
        // The value is reset when this method returns.
        CurrentInterner.Value = new();
        var plan = await JsonSerializer.DeserializeAsync<SessionPlan>(json, InterningOptions, cancellationToken)
            ?? throw new JsonException("The plan is null.");
        var capabilities = plan.Requirements.Capabilities;
        return capabilities.Any(StandardWorker.IsAlias)
            ? plan with { Requirements = plan.Requirements with { Capabilities = StandardWorker.ReplaceAliases(capabilities) } }
            : plan;
    }

    /// <summary>Returns the JSON array of the steps, compressed with Brotli.</summary>
    public static byte[] CompressSteps(ImmutableArray<PlannedStep> steps) => CompressJson(steps);

    /// <summary>Returns the JSON of the plan, compressed with Brotli.</summary>
    public static byte[] CompressPlan(SessionPlan plan) => CompressJson(plan);

    /// <summary>Reads the result of <see cref="CompressSteps"/>.</summary>
    /// <exception cref="JsonException">The data is damaged, or its JSON is larger than <paramref name="maxBytes"/>.</exception>
    public static ImmutableArray<PlannedStep> DecompressSteps(byte[] compressed, int maxBytes = MaxDecompressedBytes)
    {
        CurrentInterner.Value = new();
        try
        {
            _ = GetDecompressedSize(compressed, maxBytes);
            using var json = new BrotliStream(new MemoryStream(compressed), CompressionMode.Decompress);
            return JsonSerializer.Deserialize<ImmutableArray<PlannedStep>>(json, InterningOptions);
        }
        catch (Exception e) when (e is InvalidOperationException or InvalidDataException)
        {
            throw new JsonException("The compressed steps of the plan are damaged.", e);
        }
        finally
        {
            CurrentInterner.Value = null;
        }
    }

    /// <summary>Returns the size of compressed JSON after decompression.</summary>
    /// <exception cref="JsonException">The JSON is larger than <paramref name="maxBytes"/>.</exception>
    public static long GetDecompressedSize(byte[] compressed, long maxBytes)
    {
        using var json = new BrotliStream(new MemoryStream(compressed), CompressionMode.Decompress);
        var buffer = new byte[16 * 1024];
        var total = 0L;
        while (json.Read(buffer) is > 0 and var count)
        {
            total += count;
            if (total > maxBytes) throw new JsonException($"The steps of the plan are larger than {maxBytes} bytes after decompression.");
        }

        return total;
    }

    private static byte[] CompressJson<T>(T value)
    {
        using var compressed = new MemoryStream();
        using (var brotli = new BrotliStream(compressed, new BrotliCompressionOptions { Quality = BrotliQuality }, leaveOpen: true))
            JsonSerializer.Serialize(brotli, value, WireJson.Options);
        return compressed.ToArray();
    }

    private sealed class InterningStepConverter : JsonConverter<PlannedStep>
    {
        public override PlannedStep Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            CurrentInterner.Value!.InternStep(JsonSerializer.Deserialize<PlannedStep>(ref reader, WireJson.Options)!);

        public override void Write(Utf8JsonWriter writer, PlannedStep value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, WireJson.Options);
    }
}
