using Cavra.Actors.Approvals;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>Puts a step into words. Each of its commands is described, quoted or called a script, so that none can hide behind another.</summary>
internal static class StepActionReader
{
    private const string Files = "files";
    private const int MaxListedCommands = 20;

    public static List<StepAction> Read(ApprovalStep step, StepCommand command)
    {
        var text = ScriptInputFormatter.RemoveHeader(command.ToString(), AdHocCommand.RunbookId);
        if (StepConnectorRegistry.FindByName(step.Connector ?? "") is { RequiresDatabase: true })
            return SqlActionReader.Read(command.Argv[0]) is [_, ..] statements ? statements : [NameScript(step, command.Argv[0])];
        if (ReadHostStep(step, command) is [_, ..] actions)
            return actions;
        if (PlainCommandList.Parse(text) is not { Commands.Count: > 0 and <= MaxListedCommands } list)
            return [NameScript(step, text)];

        // After a change of directory, a relative path would mislead.
        if (list.ChangesDirectory)
            return list.Commands.ConvertAll(StepAction.Quote);
        return [.. list.Commands.SelectMany(part => ReadPlainCommand(step, part))];
    }

    /// <summary>Returns an empty list if the step runs elsewhere, or may do anything that has no description.</summary>
    public static List<StepAction> ReadHostStep(ApprovalStep step, StepCommand command)
    {
        var isOnHosts = StepConnectorRegistry.FindByName(step.Connector ?? "") is { RequiresHosts: true, HandlesMultipleHosts: false };
        return isOnHosts && !step.AllHosts.IsEmpty && !HasFolder(step) ? ReadHostCommand(command) : [];
    }

    /// <summary>A program in the folder may be the requester's own, under a familiar name.</summary>
    private static bool HasFolder(ApprovalStep step) => !step.Fields.IsDefault && step.Fields.Any(field => field.Name == "folder");

    private static IEnumerable<StepAction> ReadPlainCommand(ApprovalStep step, string command)
    {
        if (step.Connector is null && !HasFolder(step) && KubeActionReader.Read(command) is var (verb, subject))
            return [new(verb, subject, "objects")];
        return ReadHostStep(step, new() { Argv = [command], Shell = true }).DefaultIfEmpty(StepAction.Quote(command));
    }

    private static StepAction NameScript(ApprovalStep step, string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Length;
        if (lines > 1)
            return new("run", $"a script of {lines} lines", StepAction.Commands);

        // A shortened line could end before one of its commands.
        return new("run", AdHocRunbookBuilder.IsWholeInName(text) ? $"“{step.Name}”" : "a long one-line script", StepAction.Commands);
    }

    private static List<StepAction> ReadHostCommand(StepCommand command)
    {
        if (HostCommandAnalyzer.AnalyzeDisplayed(command) is not { Problem: null } effects)
            return [];
        var actions = effects.Operations.Where(operation => operation.Kind != HostOperationKind.EnterDirectory).Select(Describe).ToList();
        return actions.Contains(null) ? [] : [.. actions.OfType<StepAction>()];
    }

    /// <summary>A deletion has its whole path, and so does a name without an extension, because these names say too little.</summary>
    private static StepAction? Describe(HostOperation operation)
    {
        var name = Path.HasExtension(operation.Target) ? Path.GetFileName(operation.Target) : operation.Target;
        return operation switch
        {
            { IsContainer: true } or { IsExpandedOnHost: true } or { IsReloadCommand: true } => null,
            { Kind: HostOperationKind.Service, Name: "daemon-reload" } => new("reload", operation.Target, StepAction.Services),
            { Kind: HostOperationKind.Service } => new(operation.Name, ServiceIntent.RemoveSuffix(operation.Target), StepAction.Services),
            { Kind: HostOperationKind.Edit } or { Edit: not null } => new("edit", name, Files),
            { Kind: HostOperationKind.Write } => new(operation.Has("a") ? "append to" : "write", name, Files),
            { Kind: HostOperationKind.Copy or HostOperationKind.Install } => new("copy to", operation.Target, "paths"),
            { Kind: HostOperationKind.Move } => new("move", $"{operation.Source} to {operation.Target}", Files),
            { Kind: HostOperationKind.Symlink } => new("link", $"{operation.Target} to {operation.Source}", "paths"),
            { Kind: HostOperationKind.Remove } => new("delete", operation.Target, Files),
            { Kind: HostOperationKind.MakeDirectory } => new("create", operation.Target, "directories"),
            { Kind: HostOperationKind.ChangeMode, Mode: { } mode } => new($"set mode {mode} on", operation.Target, "paths"),
            { Kind: HostOperationKind.ChangeOwner, User: { Length: > 0 } user } => new($"make {user} the owner of", operation.Target, "paths"),
            { Kind: HostOperationKind.ChangeOwner, Group: { Length: > 0 } group } => new($"make {group} the group of", operation.Target, "paths"),
            _ => null,
        };
    }
}
