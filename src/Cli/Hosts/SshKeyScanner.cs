using System.Diagnostics;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Fetches a host's public keys with <c>ssh-keyscan</c>. The keys are not authenticated, so the user must verify the fingerprints.
/// </summary>
internal static class SshKeyScanner
{
    private const string ExecutableName = "ssh-keyscan";
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the host's keys, each as <c>TYPE BASE64</c>.</summary>
    /// <exception cref="CliFailureException">The host returned no keys.</exception>
    internal static async Task<IReadOnlyList<string>> ScanHostKeysAsync(CliContext context, string address, int port)
    {
        var folders = (context.GetVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        var fileName = OperatingSystem.IsWindows() ? ExecutableName + ".exe" : ExecutableName;
        var program = folders.Select(p => Path.Combine(p, fileName)).FirstOrDefault(File.Exists)
            ?? throw new CliFailureException($"{ExecutableName} was not found. Install the OpenSSH client (Debian: openssh-client).");
        string[] arguments = ["-T", "5", "-p", port.ToString(CultureInfo.InvariantCulture), address];
        var startInfo = new ProcessStartInfo(
            program, arguments)
        { UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true };
        using var process = Process.Start(startInfo)!;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        timeout.CancelAfter(ScanTimeout);
        try
        {
            var (output, errors) = (process.StandardOutput.ReadToEndAsync(timeout.Token), process.StandardError.ReadToEndAsync(timeout.Token));
            await process.WaitForExitAsync(timeout.Token);
            var lines = (await output).Split('\n').Select(l => SshPublicKeyParser.Parse(l.Trim(), out var key) is null ? key : "");
            var keys = lines.Where(k => k.Length > 0).Distinct(StringComparer.Ordinal).ToList();
            return keys.Count > 0
                ? keys
                : throw new CliFailureException($"{address} port {port} returned no host key. {GetLastErrorLine(await errors)}");
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw new CliFailureException($"{address} port {port} did not respond within {ScanTimeout.TotalSeconds:0} s.");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }

    // Skip lines that start with `#`, which `ssh-keyscan` uses to print the server's banner.
    private static string GetLastErrorLine(string errors) =>
        errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).LastOrDefault(l => l[0] != '#') ??
            "Check that an SSH server is listening on that port.";
}
