using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Application.SampleData;

/// <summary>
/// Records the digest of each sample runbook file that was last loaded into a tenant, so that a loaded version can be distinguished from a
/// user's edit. The digests are stored one per line in the <c>samples</c> file of the data directory. If that file is missing, only this
/// history is lost.
/// </summary>
internal sealed class LoadedSampleTracker
{
    private readonly string _path;
    private readonly SortedDictionary<string, string> _digests = new(StringComparer.Ordinal);

    private LoadedSampleTracker(string path) => _path = path;

    /// <summary>Whether the tracking file does not exist yet.</summary>
    public bool IsFirstLoad { get; private init; }

    /// <summary>Loads the recorded digests from the data directory.</summary>
    public static LoadedSampleTracker Load(DataDirectory data)
    {
        var samples = new LoadedSampleTracker(data.SamplesPath) { IsFirstLoad = !File.Exists(data.SamplesPath) };
        if (samples.IsFirstLoad) return samples;
        foreach (var line in File.ReadLines(data.SamplesPath))
        {
            if (line.Split(' ') is [var name, var digest]) samples._digests[name] = digest;
        }

        return samples;
    }

    /// <summary>Returns whether this text is the version of the sample that was last loaded into the tenant.</summary>
    public bool IsLastLoadedText(string tenant, string id, string text) => _digests.GetValueOrDefault(FormatKey(tenant, id)) == ComputeDigest(text);

    /// <summary>Records that this version of the sample was loaded into the tenant.</summary>
    public void RecordLoadedText(string tenant, string id, string text) => _digests[FormatKey(tenant, id)] = ComputeDigest(text);

    /// <summary>Saves the recorded digests to the data directory.</summary>
    public void Save() => PrivateFile.WriteAtomically(_path, string.Concat(_digests.Select(d => $"{d.Key} {d.Value}\n")));

    private static string FormatKey(string tenant, string id) => $"{tenant}/{Uri.EscapeDataString(id)}";

    private static string ComputeDigest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
