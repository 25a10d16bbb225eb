using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>The system utilities that demo hosts need, such as <c>ip</c> and <c>ssh-keygen</c>.</summary>
internal static class DemoPrograms
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromSeconds(60);
    private static readonly string[] SearchDirectories = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    /// <summary>Returns the full path of a program, even if the caller's <c>PATH</c> does not include <c>sbin</c>.</summary>
    /// <exception cref="DemoHostException">The program is not installed.</exception>
    internal static string FindExecutable(string name) =>
        SearchDirectories.Select(f => Path.Combine(f, name)).FirstOrDefault(File.Exists)
        ?? throw new DemoHostException("demo_program_missing", $"{name} is not installed. Run ./cavra demo hosts to install it.");

    /// <summary>Runs a program to completion and returns its standard output.</summary>
    /// <exception cref="DemoHostException">
    /// The program failed or timed out. For a failure, the message includes the last line of standard error.
    /// </exception>
    internal static async Task<string> RunAsync(string name, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        var result = await new ProgramRunner(cancellationToken, RunTimeout).RunAsync([FindExecutable(name), .. arguments]);
        if (result.IsSuccess) return Encoding.UTF8.GetString(result.OutputBytes);
        if (result.Outcome == ProgramOutcome.TimedOut)
            throw new DemoHostException("demo_program_failed", $"{name} timed out after {RunTimeout.TotalSeconds:0} s.");
        var reason = result.Error.Split('\n')[^1];
        throw new DemoHostException("demo_program_failed", $"{name} {string.Join(' ', arguments)} failed: {reason}");
    }
}
