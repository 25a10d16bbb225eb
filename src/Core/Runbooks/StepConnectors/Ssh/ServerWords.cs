using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Interprets the output of a failed SSH login, which mixes OpenSSH client messages with server banners and PAM messages.</summary>
internal static partial class ServerWords
{
    private const int MostLines = 3;
    private const int MostCharacters = 300;

    /// <summary>The number of login attempts when the server is overloaded. With the delays between them, they take up to 50 seconds.</summary>
    private const int TriesOfBusy = 10;

    /// <summary>The number of login attempts when the connection is refused. A restarting server is usually back within seconds.</summary>
    private const int TriesOfRefused = 5;

    /// <summary>
    /// The number of login attempts when the connection closes during login. Keep it low: the account may be the cause, and servers ban
    /// clients that fail repeatedly.
    /// </summary>
    private const int TriesOfClosed = 2;

    private static readonly string[] Final = ["Permission denied", "Host key", "HOST IDENTIFICATION", "host key", "Too many authentication"];

    // Messages that appear when sshd drops a connection before sending its identification string.
    private static readonly string[] Busy =
        ["Exceeded MaxStartups", "Not allowed at this time", "kex_exchange_identification:", "ssh_exchange_identification:"];

    /// <summary>Summarizes the output on one line, with the cause first. Returns null if the output is empty.</summary>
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

    /// <summary>
    /// Returns the maximum number of login attempts for a failure with this output. Retrying is safe because nothing has run on the host.
    /// </summary>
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

    /// <summary>
    /// Returns the server's reason from a disconnect message, without the address and code that the client prepends. Other lines are
    /// returned unchanged.
    /// </summary>
    private static string Disconnect(string line) => DisconnectText().Match(line) is { Success: true } match ? match.Groups["why"].Value : line;

    [GeneratedRegex("^Received disconnect from .+ port [0-9]+:[0-9]+: (?<why>.+)$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex DisconnectText();

    // Matches messages that only report that the connection closed, which adds no information.
    [GeneratedRegex("^(Disconnected from|Connection (closed|reset|to) |[a-z_]+_exchange_identification:)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex ClosingText();
}
