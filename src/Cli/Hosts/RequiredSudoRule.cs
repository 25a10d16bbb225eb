using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>A command that a step runs as another user on a host, and that therefore needs a sudo or doas rule.</summary>
/// <param name="RunAsUser">The user that the command runs as.</param>
/// <param name="Variables">The environment variables that hold the step's credentials.</param>
internal sealed record RequiredSudoRule(long StepNumber, bool IsRollback, string RunAsUser, StepCommand Command, ImmutableArray<string> Variables)
{
    /// <summary>The path of the program on the host, or null if it is unknown.</summary>
    internal string? ProgramPath { get; init; }

    /// <summary>Whether the host already allows the command, or null if this was not checked.</summary>
    internal bool? IsAllowed { get; init; }

    /// <summary>Whether the host uses sudo-rs, the Rust implementation of sudo.</summary>
    internal bool IsSudoRs { get; init; }

    /// <summary>Returns the distinct rules that the steps of a previewed plan need on a host.</summary>
    internal static IReadOnlyList<RequiredSudoRule> FromPlan(PreviewSheet plan, InventoryHost host)
    {
        var rules = new List<RequiredSudoRule>();
        foreach (var step in plan.Steps.Where(s => s.Hosts.Contains(host.Name)))
        {
            AddIfEscalated(step.Command, StepDetailsPrinter.GetBecomeUser(step.Fields), isRollback: false);
            // Saving and restoring files needs a shell.
            if (step.Rollback is { Become: { Length: > 0 } owner } && owner != host.User && step.Fields.Any(field => field.Name == "restores"))
                rules.Add(new RequiredSudoRule(step.StepNumber, true, owner, new StepCommand { Argv = ["auto"], Shell = true }, []));
            else
                AddIfEscalated(step.Rollback.Command, step.Rollback.Become, isRollback: true);
            if (host.User != "root" && step.Fields.Any(field => field.Name == "guard"))
                rules.Add(new RequiredSudoRule(step.StepNumber, true, "root", new StepCommand { Argv = ["guard"], Shell = true }, []));

            void AddIfEscalated(ApiValue command, string account, bool isRollback)
            {
                if (account.Length > 0 && account != host.User && (command.IsArray || command.IsString))
                    rules.Add(new RequiredSudoRule(step.StepNumber, isRollback, account, ParseCommand(command), [.. step.Variables]));
            }
        }

        return [.. rules.DistinctBy(r => (r.RunAsUser, r.Command.Shell ? "" : string.Join('\0', r.Command.Argv)))];
    }

    /// <summary>Returns the <c>sudoers</c> or <c>doas.conf</c> lines that allow the command.</summary>
    internal IReadOnlyList<string> FormatConfigLines(InventoryHost host) => SudoRuleFormatter.FormatRulesForCommand(
        WireNames<BecomeMethod>.TryParse(host.BecomeMethod, out var method) ? method : BecomeMethod.Sudo,
        host.User,
        RunAsUser,
        Command,
        ProgramPath,
        Variables,
        IsSudoRs);

    private static StepCommand ParseCommand(ApiValue command) => command.IsString
        ? new StepCommand { Argv = [command.Text], Shell = true }
        : new StepCommand { Argv = [.. command.Items.Select(argument => argument.Text)] };
}
