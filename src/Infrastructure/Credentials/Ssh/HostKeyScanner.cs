using Cavra.Actors.Hosts;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Credentials.Ssh;

/// <param name="Keys">The host's valid keys, each as <c>TYPE BASE64</c>, sorted by type.</param>
/// <param name="Error">The last line of the error output. It can contain text from whichever service listens on the port.</param>
public sealed record HostKeyScanResult(ProgramOutcome Outcome, ImmutableArray<string> Keys, string? Error);

/// <summary>
/// Fetches a host's public keys with <c>ssh-keyscan</c>. The keys are not authenticated, so the user must verify the fingerprints.
/// </summary>
/// <param name="program">The name or path of <c>ssh-keyscan</c>.</param>
public sealed class HostKeyScanner(string program = HostKeyScanner.ProgramName)
{
    public const string ProgramName = "ssh-keyscan";

    public static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(30);

    public async Task<HostKeyScanResult> ScanAsync(string address, int port, CancellationToken cancellationToken)
    {
        string[] command = [program, "-T", "5", "-p", port.ToString(CultureInfo.InvariantCulture), address];
        var result = await new ProgramRunner(cancellationToken, ScanTimeout).RunAsync(command);
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var line in SplitLines(result.Output))
        {
            if (SshPublicKeyParser.Parse(line, out var key) is null) keys.Add(key);
        }

        return new(result.Outcome, [.. keys], SplitLines(result.Error).LastOrDefault());
    }

    // Skips lines that start with `#`, which `ssh-keyscan` uses to print the server's banner.
    private static IEnumerable<string> SplitLines(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Where(line => line[0] != '#');
}
