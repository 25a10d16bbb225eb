using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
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
    internal static IReadOnlyList<RequiredSudoRule> FromPlan(JsonElement plan, JsonElement host)
    {
        var rules = new List<RequiredSudoRule>();
        foreach (var step in plan.GetItems("steps")
            .Where(s => s.GetItems("hosts").Any(h => ApiJsonExtensions.ToDisplayString(h) == host.GetText("name"))))
        {
            ImmutableArray<string> variables = [.. step.GetItems("variables").Select(ApiJsonExtensions.ToDisplayString)];
            AddIfEscalated(step.GetByPath("command"), StepDetailsPrinter.GetBecomeUser(new Client.Models.PreviewStep(step).Fields), isRollback: false);
            AddIfEscalated(step.GetByPath("rollback.command"), step.GetText("rollback.become"), isRollback: true);

            void AddIfEscalated(JsonElement command, string account, bool isRollback)
            {
                if (account.Length > 0 && account != host.GetText("user") && command.ValueKind is JsonValueKind.Array or JsonValueKind.String)
                    rules.Add(new RequiredSudoRule(step.GetInt64OrNull("step_number") ?? 0, isRollback, account, ParseCommand(command), variables));
            }
        }

        return [.. rules.DistinctBy(r => (r.RunAsUser, r.Command.Shell ? "" : string.Join('\0', r.Command.Argv)))];
    }

    /// <summary>Returns the <c>sudoers</c> or <c>doas.conf</c> lines that allow the command.</summary>
    internal IReadOnlyList<string> FormatConfigLines(JsonElement host) => SudoRuleFormatter.FormatRulesForCommand(
        WireNames<BecomeMethod>.TryParse(host.GetText("become_method"), out var method) ? method : BecomeMethod.Sudo,
        host.GetText("user"),
        RunAsUser,
        Command,
        ProgramPath,
        Variables,
        IsSudoRs);

    private static StepCommand ParseCommand(JsonElement command) => command.ValueKind == JsonValueKind.String
        ? new StepCommand { Argv = [command.GetString()!], Shell = true }
        : new StepCommand { Argv = [.. command.EnumerateArray().Select(ApiJsonExtensions.ToDisplayString)] };
}
