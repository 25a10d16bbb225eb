using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Applies the step fields that decide where and how often a block runs, which an ad hoc command lacks.</summary>
internal static class StepFieldTranslator
{
    /// <summary>Returns the command as a person would type it, or null if only a runbook can run it as written.</summary>
    public static FoundCommand? Translate(FoundCommand found)
    {
        var connector = StepConnectorRegistry.FindByName(NotebookReader.GetField(found.Block, "connector") ?? StepConnectorRegistry.Default);
        if (connector is not ({ SupportsScripts: true, HasMachineAccess: false } or { RequiresDatabase: true })
            || found.Block?.Code?.Fields.Any(field => field.Name is "folder" or StepLoop.Field) == true)
            return null;
        if (found.IsSql || NotebookReader.GetField(found.Block, "cwd") is not { } directory)
            return found;
        if (found.Command.StartsWith("#!", StringComparison.Ordinal))
            return null;

        // A relative cwd starts at the home directory, whichever directory an earlier block has left.
        var path = directory switch
        {
            ['/', ..] => ShellQuoting.Quote(directory),
            "~" => directory,
            ['~', '/', .. var rest] => "~/" + ShellQuoting.Quote(rest),
            _ => "~/" + ShellQuoting.Quote(directory),
        };
        var entry = $"cd {path} || exit\n";
        var rollback = found.Rollback is null or "auto" or ['#', '!', ..] ? found.Rollback : entry + found.Rollback;
        return found with { Command = entry + found.Command, Rollback = rollback };
    }
}
