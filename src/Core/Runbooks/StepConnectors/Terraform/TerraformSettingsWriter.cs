using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Terraform;

/// <summary>Writes the shell variables and functions from which <c>run.sh</c> learns its command. They refer to secrets, but contain none.</summary>
internal static class TerraformSettingsWriter
{
    /// <summary>A saved plan already contains the effect of the other options.</summary>
    private static readonly string[] ApplyOptions = ["-compact-warnings", "-concise", "-lock", "-lock-timeout", "-parallelism"];

    internal static string Write(PlannedStep step, TerraformCommand command)
    {
        var shared = TerraformSteps.FindSharedDirectory(command);
        var folder = StepFolder.FindArchive(step);
        (string Name, string? Value)[] values =
        [
            ("program", command.Program), ("directory", command.Directory ?? "."), ("verb", command.Verb), ("shared", shared),
            ("memory", TerraformSteps.MemoryDirectory),
            ("archive", folder?.Path ?? PipedInput.Path), ("folder", folder is null ? null : GetFolderName(folder)),
            ("origin", DescribeOrigin(step, folder)), ("workspace", command.Find(TerraformOptions.Workspace)),
            ("expected_location", command.Find(TerraformOptions.Location)), ("expected_digest", command.Find(TerraformOptions.ExpectedDigest)),
            ("is_new_state", command.IsSet(TerraformOptions.NewState) ? "yes" : null),
            ("prints_digest", command.IsSet(TerraformOptions.PrintDigest) ? "yes" : null),
        ];
        var backend = command.Options.Where(option => TerraformCommand.GetName(option) == TerraformOptions.BackendConfig);
        var variables = command.Options.Where(option => TerraformCommand.GetName(option) is "-var" or "-var-file");
        return string.Concat(values.Select(value => $"{value.Name}={Quote(value.Value ?? "")}\n"))
            + FormatFunction("with_arguments", ListArguments(command, isShared: shared is not null))
            + FormatFunction("with_backend", backend)
            + FormatFunction("with_variables", variables);
    }

    private static IEnumerable<string> ListArguments(TerraformCommand command, bool isShared)
    {
        if (command.Verb == "apply")
            return command.Options.Where(option => ApplyOptions.Contains(TerraformCommand.GetName(option)));

        var own = command.Without(TerraformOptions.All).Without("-input", "-out", "-backup");
        own = command.Verb switch
        {
            "plan" when isShared => own.Without("-lock", "-detailed-exitcode"),
            "plan" when command.IsSet(TerraformOptions.Drift) => own.Without("-lock").With("-detailed-exitcode"),
            "plan" => own.Without("-lock"),

            // The approval has replaced these prompts.
            "force-unlock" => own.With("-force"),
            "state replace-provider" => own.With("-auto-approve"),
            _ => own,
        };
        return [.. own.Options, .. own.Operands];
    }

    /// <summary>A drop-in sends the value of each <c>-var</c> in a file, and leaves only the name in the command.</summary>
    private static string FormatFunction(string name, IEnumerable<string> arguments)
    {
        var text = new StringBuilder($"{name}() {{ \"$@\"");
        var position = 0;
        foreach (var argument in arguments)
        {
            text.Append(' ').Append(Quote(argument));
            if (argument.Split('=') is ["-var", _])
                text.Append(CultureInfo.InvariantCulture, $"=\"$(cat \"$work/sealed/var/{position++}\")\"");
        }

        return text.Append("; }\n").ToString();
    }

    private static string Quote(string word) =>
        "''" + string.Concat(SecretPlaceholder.ConvertPieces(word, ShellQuoting.QuoteAlways, variable => $"\"${{{variable}}}\""));

    /// <summary>A module can read its directory's name, as in <c>basename(path.cwd)</c>.</summary>
    private static string GetFolderName(InputFile folder) =>
        Path.GetFileNameWithoutExtension(folder.Name) is { } name && name.Trim('.').Length > 0 ? name : "module";

    private static string DescribeOrigin(PlannedStep step, InputFile? folder) =>
        folder is null || step.TypedFolder is not null ? "the requester's working copy" : $"the folder saved with the runbook ({folder.Sha256[..12]})";
}
