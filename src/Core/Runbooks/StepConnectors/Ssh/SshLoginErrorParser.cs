using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Interprets the output of a failed SSH login, which mixes OpenSSH client messages with server banners and PAM messages.</summary>
internal static class SshLoginErrorParser
{
    private const int MaxLines = 3;
    private const int MaxMessageLength = 300;

    /// <summary>The number of login attempts when the server is overloaded. With the delays between them, they take up to 50 seconds.</summary>
    private const int MaxAttemptsWhenBusy = 10;

    /// <summary>The number of login attempts when the connection is refused. A restarting server is usually back within seconds.</summary>
    private const int MaxAttemptsWhenRefused = 5;

    /// <summary>
    /// The number of login attempts when the connection closes during login. Keep it low: the account may be the cause, and servers ban
    /// clients that fail repeatedly.
    /// </summary>
    private const int MaxAttemptsWhenClosed = 2;

    private static readonly string[] PermanentErrors = ["Permission denied", "Host key", "HOST IDENTIFICATION", "host key",
        "Too many authentication"];

    // Messages that appear when sshd drops a connection before sending its identification string.
    private static readonly string[] ServerBusyErrors =
        ["Exceeded MaxStartups", "Not allowed at this time", "kex_exchange_identification:", "ssh_exchange_identification:"];

    /// <summary>Summarizes the output on one line, with the cause first. Returns null if the output is empty.</summary>
    public static string? SummarizeError(string output)
    {
        var lines = output.Split('\n').Select(ReplaceControlCharacters).Where(line => line.Length > 0).ToList();
        var reason = lines.FindLast(line => line.Contains("Permission denied", StringComparison.Ordinal));
        var messages = lines.Where(line => line != reason && !ConnectionClosedRegex.IsMatch(line)).Select(StripDisconnectPrefix)
            .TakeLast(MaxLines).ToList();
        while (messages.Count > 1 && messages.Sum(word => word.Length) > MaxMessageLength)
            messages.RemoveAt(0);
        var text = string.Join(' ', messages);
        text = text.Length > MaxMessageLength ? text[..MaxMessageLength] + "..." : text;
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
    public static int GetMaxLoginAttempts(string output)
    {
        bool OutputContains(string text) => output.Contains(text, StringComparison.Ordinal);
        return PermanentErrors.Any(OutputContains) ? 1
            : OutputContains("Connection refused") ? MaxAttemptsWhenRefused
            : ServerBusyErrors.Any(OutputContains) ? MaxAttemptsWhenBusy
            : OutputContains("Connection closed by") || OutputContains("Connection reset by") ? MaxAttemptsWhenClosed
            : 1;
    }

    private static string ReplaceControlCharacters(string line) => string.Concat(line.Select(c => char.IsControl(c) ? ' ' : c)).Trim();

    /// <summary>
    /// Returns the server's reason from a disconnect message, without the address and code that the client prepends. Other lines are
    /// returned unchanged.
    /// </summary>
    private static string StripDisconnectPrefix(string line) =>
        DisconnectMessageRegex.Match(line) is { Success: true } match ? match.Groups["why"].Value : line;

    private static BoundedRegex DisconnectMessageRegex => field ??= new(
        "^Received disconnect from .+ port [0-9]+:[0-9]+: (?<why>.+)$", RegexOptions.ExplicitCapture);

    // Matches messages that only report that the connection closed, which adds no information.
    private static BoundedRegex ConnectionClosedRegex => field ??= new(
        "^(Disconnected from|Connection (closed|reset|to) |[a-z_]+_exchange_identification:)", RegexOptions.ExplicitCapture);
}
