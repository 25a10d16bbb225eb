using Cavra.Actors.Cli;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Runs the CLI in process, as if a user typed its commands in a given directory.</summary>
internal static class SystemTestCliRunner
{
    /// <summary>Runs a CLI command and returns its exit code and combined output.</summary>
    public static Task<(int Code, string Output)> RunCommandAsync(RunningInstallation installation, string folder, params string[] arguments) =>
        RunCommandAsync(installation.Data, folder, arguments);

    /// <summary>Runs a CLI command against the installation in a data directory, and returns its exit code and combined output.</summary>
    public static async Task<(int Code, string Output)> RunCommandAsync(DataDirectory data, string folder, params string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = TextReader.Null,
            GetVariable = name => name switch
            {
                "CAVRA_DATA" => data.Root,
                // Adding a host runs ssh-keyscan. Tests of other commands rely on finding no programs.
                "PATH" when arguments is ["host", "add", ..] => Environment.GetEnvironmentVariable(name),
                _ => null,
            },
            CurrentDirectory = folder,
        };
        return (await CliApplication.RunAsync(arguments, context), output.ToString());
    }

    /// <summary>Runs a CLI command, asserts that it succeeds, and returns its output.</summary>
    public static async Task<string> RunSuccessfulCommandAsync(RunningInstallation installation, string folder, params string[] arguments)
    {
        var (code, output) = await RunCommandAsync(installation, folder, arguments);
        code.ShouldBe(0, output);
        return output;
    }
}
