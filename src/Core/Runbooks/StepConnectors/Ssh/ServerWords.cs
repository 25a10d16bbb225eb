using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>What was said of a login that failed: lines of the OpenSSH client between those of the server, its banners and messages of PAM.</summary>
internal static partial class ServerWords
{
    private const int MostLines = 3;
    private const int MostCharacters = 300;

    /// <summary>A login that a server had no room for; with the pauses between them these tries take up to 50 s.</summary>
    private const int TriesOfBusy = 10;

    /// <summary>A server that starts anew is back in some seconds.</summary>
    private const int TriesOfRefused = 5;

    /// <summary>After this much of a login it may be the account's fault, and servers shut out who fails often.</summary>
    private const int TriesOfClosed = 2;

    private static readonly string[] Final = ["Permission denied", "Host key", "HOST IDENTIFICATION", "host key", "Too many authentication"];

    // Written by sshd before its own identification, or no identification at all.
    private static readonly string[] Busy =
        ["Exceeded MaxStartups", "Not allowed at this time", "kex_exchange_identification:", "ssh_exchange_identification:"];

    /// <summary>One line for people, the reason first; null when nothing was said.</summary>
    public static string? Of(string said)
    {
        var lines = said.Split('\n').Select(Plain).Where(line => line.Length > 0).ToList();
        var reason = lines.FindLast(line => line.Contains("Permission denied", StringComparison.Ordinal));
        var words = lines.Where(line => line != reason && !ClosingText().IsMatch(line)).Select(Disconnect).TakeLast(MostLines).ToList();
        while (words.Count > 1 && words.Sum(word => word.Length) > MostCharacters)
            words.RemoveAt(0);
        var text = string.Join(' ', words);
        text = text.Length > MostCharacters ? text[..MostCharacters] + "..." : text;
        return (reason, text) switch
        {
            (null, "") => lines.LastOrDefault(),
            (null, _) => text,
            (_, "") => reason,
            _ => $"{reason} The server says: {text}",
        };
    }

    /// <summary>How often a login is tried at most that failed with these words. Nothing has run on the host in any case.</summary>
    public static int MostTries(string said)
    {
        bool Has(string text) => said.Contains(text, StringComparison.Ordinal);
        return Final.Any(Has) ? 1
            : Has("Connection refused") ? TriesOfRefused
            : Busy.Any(Has) ? TriesOfBusy
            : Has("Connection closed by") || Has("Connection reset by") ? TriesOfClosed
            : 1;
    }

    private static string Plain(string line) => string.Concat(line.Select(c => char.IsControl(c) ? ' ' : c)).Trim();

    /// <summary>The server's reason, without the number and the address that the client puts before it.</summary>
    private static string Disconnect(string line) => DisconnectText().Match(line) is { Success: true } match ? match.Groups["why"].Value : line;

    [GeneratedRegex("^Received disconnect from .+ port [0-9]+:[0-9]+: (?<why>.+)$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex DisconnectText();

    // That a connection is over, which is known.
    [GeneratedRegex("^(Disconnected from|Connection (closed|reset|to) |[a-z_]+_exchange_identification:)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex ClosingText();
}
