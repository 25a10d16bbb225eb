using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Deals with the commands that would wait for a person, in the same way for every client.</summary>
public static class InteractiveCommandRules
{
    public static Refusal? Check(AdHocCommand request)
    {
        var problems = request.GetAllCommands().Where(IsShellLine).Select(command => InteractiveProgramFinder.FindProblem(command.Text));
        return problems.OfType<string>().FirstOrDefault() is { } problem
            ? Refusal.Create(ApiError.NeedsTerminal, problem)
            : KubeCommandRules.Check(request);
    }

    /// <summary>apt is left as typed, because its host confirms exactly the approved list.</summary>
    public static AdHocCommand AddConfirmations(AdHocCommand command) =>
        IsShellLine(command) ? command with { Text = InteractiveProgramFinder.ConfirmPackageChanges(command.Text, "dnf", "yum") } : command;

    private static bool IsShellLine(AdHocCommand command) => command is { Hosts.IsDefaultOrEmpty: false, Text: not ['#', '!', ..] };
}
