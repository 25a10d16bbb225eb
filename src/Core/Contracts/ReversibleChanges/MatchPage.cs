using System.Buffers.Binary;
using System.IO.Compression;
using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>One page of a host's lists. Page 0 has every list with a sample, and the following pages have all entries.</summary>
/// <param name="Host">The host's name.</param>
/// <param name="LastPage">The number of the last page. It is 0 if the samples are complete.</param>
/// <param name="Lists">The lists that have entries on this page.</param>
/// <param name="Warnings">The parts of the command that have no list.</param>
public sealed record MatchPage(string Host, int LastPage, ImmutableArray<MatchList> Lists, ImmutableArray<string> Warnings)
{
    public const int MaxPage = 99;

    /// <summary>The number under which the first host's private diff is stored. The other hosts follow.</summary>
    public const int FirstDiffChunk = 500_000;

    /// <summary>The number under which the first host's scripts are stored. The other hosts follow.</summary>
    public const int FirstScriptChunk = 600_000;

    private const int MaxJsonBytes = 16 * 1024 * 1024;

    /// <summary>A random part of the preview's digest, which keeps others from guessing a private list. Otherwise empty.</summary>
    public string Salt { get; init; } = "";

    /// <summary>The changes to the content of the matched files, as a unified diff. Empty if there is none.</summary>
    public string Diff { get; init; } = "";

    /// <summary>The digest of each script that a command names, by path. Absent on other pages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Scripts { get; init; }

    /// <summary>Returns the number under which a page is stored.</summary>
    /// <param name="hostIndex">The host's position in the preview step.</param>
    public static int GetChunkNumber(int hostIndex, int page) => (hostIndex * (MaxPage + 1)) + page + 1;

    /// <summary>Reads the result of <see cref="Serialize"/>. Returns null if it is damaged.</summary>
    public static MatchPage? Deserialize(byte[] content)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(content, out var length) || length is < 0 or > MaxJsonBytes)
            return null;
        var json = new byte[length];
        if (!BrotliDecoder.TryDecompress(content.AsSpan(sizeof(int)), json, out _))
            return null;
        try
        {
            return JsonSerializer.Deserialize<MatchPage>(json, WireJson.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the length of the page's JSON, followed by that JSON in Brotli format.</summary>
    public byte[] Serialize()
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(this, WireJson.Options);
        var content = new byte[sizeof(int) + BrotliEncoder.GetMaxCompressedLength(json.Length)];
        BinaryPrimitives.WriteInt32BigEndian(content, json.Length);
        return BrotliEncoder.TryCompress(json, content.AsSpan(sizeof(int)), out var length, quality: 1, window: 18)
            ? content[..(sizeof(int) + length)]
            : throw new InvalidOperationException("the compressed page exceeds its maximum length");
    }
}
