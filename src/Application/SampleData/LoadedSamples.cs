using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Application.SampleData;

/// <summary>
/// Which text of each sample's file a tenant had last: so a version that came from the file is told from one that a person wrote. A line for each in
/// <c>samples</c> of the data directory; without the file nothing is known, and nothing is lost but that.
/// </summary>
internal sealed class LoadedSamples
{
    private readonly string _path;
    private readonly SortedDictionary<string, string> _digests = new(StringComparer.Ordinal);

    private LoadedSamples(string path) => _path = path;

    /// <summary>Nothing was ever noted here.</summary>
    public bool AreNew { get; private init; }

    /// <summary>Reads what is known.</summary>
    public static LoadedSamples Read(DataDirectory data)
    {
        var samples = new LoadedSamples(data.Samples) { AreNew = !File.Exists(data.Samples) };
        if (samples.AreNew) return samples;
        foreach (var line in File.ReadLines(data.Samples))
        {
            if (line.Split(' ') is [var name, var digest]) samples._digests[name] = digest;
        }

        return samples;
    }

    /// <summary>Whether the text is what a tenant had last of the sample's file.</summary>
    public bool Has(string tenant, string id, string text) => _digests.GetValueOrDefault(Name(tenant, id)) == Digest(text);

    /// <summary>The tenant has this text of the file now.</summary>
    public void Note(string tenant, string id, string text) => _digests[Name(tenant, id)] = Digest(text);

    /// <summary>Writes what is known.</summary>
    public void Write() => PrivateFile.Write(_path, string.Concat(_digests.Select(d => $"{d.Key} {d.Value}\n")));

    private static string Name(string tenant, string id) => $"{tenant}/{Uri.EscapeDataString(id)}";

    private static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
