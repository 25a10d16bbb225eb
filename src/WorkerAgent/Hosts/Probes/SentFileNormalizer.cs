using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>
/// Makes the lists of a step comparable where they name its folder or input files. Each call unpacks those into a new temporary directory, so
/// their paths, inodes and times differ, and the step's digest already covers their content.
/// </summary>
internal static partial class SentFileNormalizer
{
    private const string Label = "(sent)";

    internal static void Normalize(ProbeOutput output)
    {
        var searchesCopy = output.GetMessages("state").Any(text => text.StartsWith("relative to ", StringComparison.Ordinal) && IsSent(text));
        for (var i = 0; i < output.Messages.Count; i++)
            output.Messages[i] = (output.Messages[i].Tag, CopyRegex().Replace(output.Messages[i].Text, Label));
        for (var i = 0; i < output.Entries.Count; i++)
        {
            var entry = output.Entries[i];
            if (!IsSent(entry.Name) && !(searchesCopy && entry.Name is not ['/', ..]))
                continue;
            var name = CopyRegex().Replace(entry.Name, Label);
            output.Entries[i] = entry with { Name = name, Key = CreateKey(entry, name), Detail = TimeRegex().Replace(entry.Detail, "") };
            output.HasSentFiles = true;
        }
    }

    private static bool IsSent(string text) => CopyRegex().IsMatch(text);

    private static string CreateKey(MatchEntry entry, string name) => entry.Key.Split(':') is [var type, _, ..]
        ? $"{type}:sent:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))}"
        : entry.Key;

    // A path that leaves the directory again names a file of the host.
    [GeneratedRegex(@"/tmp/cavra\.[A-Za-z0-9]{10}(/\.folder(/\.)?)?(?=/|$)(?!.*/\.\.(/|$))", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex CopyRegex();

    [GeneratedRegex(@" \d{4}-\d\d-\d\d \d\d:\d\d$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex TimeRegex();
}
