using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds.Terraform;

/// <summary>Finds out which state a step uses before it runs, so that only the runs on that state take turns.</summary>
internal static class TerraformStateLocator
{
    /// <summary>Covers all states of a cloud.</summary>
    internal const string AnyStateScope = "terraform";

    /// <summary>Returns the command unchanged if the step's folder leaves any doubt.</summary>
    internal static TerraformCommand AddLocation(
        TerraformCommand command, RunbookStep step, PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
    {
        if (command.IsRead || command.Find(TerraformOptions.Location) is not null || step.Folder?.Sha256 is not { } folder)
            return command;
        var words = command.ToWords();
        if (!InputTemplateParser.GetReferencedNames(words).All(inputs.ContainsKey))
            return command;
        if (TerraformCommand.Parse(InputSubstitution.SubstituteInputs(words, inputs)) is not { } filled)
            return command;

        // An initialized directory has a backend and a workspace of its own.
        var directory = filled.Directory ?? ".";
        if (request.ReadFolderTexts(folder, $"{directory}/.terraform", _ => true).Any())
            return command;
        var backend = TerraformBackend.FromModule(request.ReadFolderTexts(folder, directory, TerraformBackend.IsConfigurationFile));
        foreach (var option in filled.Options.Where(option => TerraformCommand.GetName(option) == TerraformOptions.BackendConfig))
            backend = backend?.WithOption(TerraformCommand.GetValue(option), ReadFile);
        return backend?.FormatLocation() is { } location ? command.With($"{TerraformOptions.Location}={location}") : command;

        string? ReadFile(string path) =>
            request.ReadFolderTexts(folder, $"{directory}/{path}/..", name => name == Path.GetFileName(path)).FirstOrDefault();
    }

    /// <summary>Returns the scope of the step's lock within its cloud, or null if the step only reads.</summary>
    internal static string? FindScope(PlannedStep step)
    {
        var command = TerraformCommand.Parse(step.Command.Argv);
        if (command is { IsRead: true } && TerraformSteps.FindSharedDirectory(command) is null)
            return null;
        if (command?.Find(TerraformOptions.Location) is not { } location || step.Template?.Command is not null)
            return AnyStateScope;
        var named = command.Verb.StartsWith("workspace ", StringComparison.Ordinal) ? command.Operands.FirstOrDefault() : null;
        var workspace = named ?? command.Find(TerraformOptions.Workspace) ?? "default";
        return TerraformBackend.IsPlain($"{location}:{workspace}") ? $"{AnyStateScope} {location} {workspace}" : AnyStateScope;
    }
}
