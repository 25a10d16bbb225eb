using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>The commands of <c>tofu</c> and <c>terraform</c> that need neither the state nor a key.</summary>
internal static class LocalCommands
{
    internal static bool IsOffline(string program, string[] words) =>
        words.Any(word => word is "-help" or "--help" or "-h")
        || TerraformCommand.Parse([program, .. words])?.Verb is null or "fmt" or "validate" or "version" or "get" or "login" or "logout"
            or "metadata" or "modules" or "providers lock" or "providers mirror" or "state" or "workspace";

    /// <summary>Also adds the options from <c>TF_CLI_ARGS</c>, which never reaches the worker.</summary>
    internal static TerraformCommand? Parse(CliContext console, string program, string[] words)
    {
        if (TerraformCommand.Parse([program, .. words]) is not { } command)
            return null;
        string[] names = [$"TF_CLI_ARGS_{command.Verb.Replace(' ', '_').Replace('-', '_')}", "TF_CLI_ARGS"];
        var added = names.SelectMany(name => PlainCommandParser.SplitArguments(console.GetVariable(name) ?? "")
            ?? throw new CliFailureException($"Cavra cannot read {name}, so nothing was sent. Pass its options as arguments."));
        var start = (command with { Options = [], Operands = [] }).ToWords();
        return TerraformCommand.Parse([.. start, .. added, .. command.Options, .. command.Operands]);
    }

    /// <summary>Returns the exit code, or null if the command needs a worker.</summary>
    internal static int? TryRun(CliContext console, string program, string[] words)
    {
        var command = Parse(console, program, words)!;
        var directory = new WorkingDirectory(console, command);
        switch (command)
        {
            case { Verb: "init" }:
                return Initialize(console, command, directory);
            case { Verb: "workspace show" }:
                console.Out.WriteLine(directory.Workspace);
                return ExitCodes.Ok;
            case { Verb: "show", Operands: [var file] } when !command.IsSet("-json"):
                console.Out.Write(SavedPlan.Read(directory.GetFullPath(file)).Text);
                return ExitCodes.Ok;
            default:
                return null;
        }
    }

    /// <summary>Keeps the backend's settings for the worker. The real program, if there is one, installs the modules and providers.</summary>
    private static int Initialize(CliContext console, TerraformCommand command, WorkingDirectory directory)
    {
        if (command.IsSet("-migrate-state") || command.IsSet("-force-copy"))
            throw new CliFailureException("moving a state needs a key for both backends, so nothing was changed. Run it outside the wrapper.");

        // Even with -backend=false, init logs in to a backend that it has used before.
        if (command.IsSet("-upgrade") && directory.HasSavedBackend && !command.IsSet("-reconfigure"))
            throw new CliFailureException("-upgrade would log in to this directory's backend. Add -reconfigure, and repeat any -backend-config.");

        var settings = command.Options.Where(option => TerraformCommand.GetName(option) == TerraformOptions.BackendConfig);
        directory.SaveBackendOptions([.. settings.Select(TerraformCommand.GetValue)], forgetsEarlier: command.IsSet("-reconfigure"));
        if (RealPrograms.Find(console, command.Program) is null)
        {
            console.Out.WriteLine("The backend's settings are saved. A worker initializes the module for each command.");
            return ExitCodes.Ok;
        }

        var local = directory.HasSavedBackend
            ? command with { Verb = "get", Options = [] }
            : command.Without(TerraformOptions.BackendConfig, "-backend", "-reconfigure").With("-backend=false");
        Environment.SetEnvironmentVariable("TF_CLI_ARGS", null);
        Environment.SetEnvironmentVariable("TF_CLI_ARGS_init", null);
        throw RealPrograms.Execute(console, command.Program, local.ToWords().Skip(1));
    }
}
