using Cavra.Actors.Cli;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>The client, as a person types its commands in a folder.</summary>
internal static class TypedClient
{
    /// <summary>Its exit code, and all that it printed.</summary>
    public static Task<(int Code, string Output)> Run(RunningInstallation installation, string folder, params string[] words) =>
        Run(installation.Data, folder, words);

    /// <summary>The same for the installation in a data directory.</summary>
    public static async Task<(int Code, string Output)> Run(DataDirectory data, string folder, params string[] words)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = TextReader.Null,
            GetVariable = name => name == "CAVRA_DATA" ? data.Root : null,
            CurrentDirectory = folder,
        };
        return (await CliApplication.RunAsync(words, context), output.ToString());
    }

    /// <summary>What it printed, when all went well.</summary>
    public static async Task<string> Type(RunningInstallation installation, string folder, params string[] words)
    {
        var (code, output) = await Run(installation, folder, words);
        code.ShouldBe(0, output);
        return output;
    }
}
