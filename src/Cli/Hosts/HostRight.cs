using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>A command that a step runs as another user on a host, and that therefore needs a sudo or doas rule.</summary>
/// <param name="Account">The user that the command runs as.</param>
/// <param name="Variables">The environment variables that hold the step's credentials.</param>
internal sealed record HostRight(long Step, bool IsRollback, string Account, StepCommand Command, ImmutableArray<string> Variables)
{
    /// <summary>The path of the program on the host, or null if it is unknown.</summary>
    internal string? Path { get; init; }

    /// <summary>Whether the host already allows the command, or null if this was not checked.</summary>
    internal bool? IsAllowed { get; init; }

    /// <summary>Whether the host uses sudo-rs, the Rust implementation of sudo.</summary>
    internal bool IsSudoRs { get; init; }

    /// <summary>Returns the distinct rules that the steps of a previewed plan need on a host.</summary>
    internal static IReadOnlyList<HostRight> Of(JsonElement plan, JsonElement host)
    {
        var rights = new List<HostRight>();
        foreach (var step in plan.Items("steps").Where(s => s.Items("hosts").Any(h => JsonRead.Shown(h) == host.Text("name"))))
        {
            ImmutableArray<string> variables = [.. step.Items("variables").Select(JsonRead.Shown)];
            Add(step.At("command"), StepSheet.Account(step), isRollback: false);
            Add(step.At("rollback.command"), step.Text("rollback.become"), isRollback: true);

            void Add(JsonElement command, string account, bool isRollback)
            {
                if (account.Length > 0 && account != host.Text("user") && command.ValueKind is JsonValueKind.Array or JsonValueKind.String)
                    rights.Add(new HostRight(step.Number("step_number") ?? 0, isRollback, account, Read(command), variables));
            }
        }

        return [.. rights.DistinctBy(r => (r.Account, r.Command.Shell ? "" : string.Join('\0', r.Command.Argv)))];
    }

    /// <summary>Returns the <c>sudoers</c> or <c>doas.conf</c> lines that allow the command.</summary>
    internal IReadOnlyList<string> Lines(JsonElement host) => AllowingLine.All(
        WireNames<BecomeMethod>.TryParse(host.Text("become_method"), out var method) ? method : BecomeMethod.Sudo,
        host.Text("user"),
        Account,
        Command,
        Path,
        Variables,
        IsSudoRs);

    private static StepCommand Read(JsonElement command) => command.ValueKind == JsonValueKind.String
        ? new StepCommand { Argv = [command.GetString()!], Shell = true }
        : new StepCommand { Argv = [.. command.EnumerateArray().Select(JsonRead.Shown)] };
}
