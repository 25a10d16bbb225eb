using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Shows what each host runs, for a step whose own command has placeholders for the hosts' outputs.</summary>
internal static class PerHostCommandFormatter
{
    /// <summary>Beyond this length, a host's values stand for its command.</summary>
    private const int MaxCommandsLength = 32 * 1024;

    /// <summary>Returns the hosts' common command, or else a text with each command under the names of its hosts.</summary>
    public static StepCommand Format(PlannedStep step, bool isRollback, Func<StepCommand, StepCommand> toDisplayCommand)
    {
        if (step.HostValues.IsDefaultOrEmpty || (isRollback ? step.Template?.Rollback : step.Template?.Command) is null)
            return toDisplayCommand(isRollback ? step.Rollback!.Command : step.Command);
        var variants = step.HostValues
            .GroupBy(host => toDisplayCommand(PerHostOutputResolver.GetCommandForHost(step with { HostValues = [host] }, host.Host, isRollback)))
            .ToList();
        if (variants is [var common])
            return common.Key;
        var text = new StringBuilder();
        foreach (var variant in variants)
        {
            var command = ScriptInputFormatter.RemoveHeader(variant.Key.ToString());
            var body = text.Length < MaxCommandsLength ? command.TrimEnd('\n') : DescribeValues(variant.First());
            text.Append("# on ").Append(RangeListFormatter.FormatNames(variant.Select(host => host.Host))).Append('\n').Append(body).Append('\n');
        }

        return new() { Argv = [text.ToString().TrimEnd('\n')], Shell = true };
    }

    private static string DescribeValues(HostValues host) =>
        "# the same, with " + string.Join(", ", host.Values.Select(value => $"{value.Name}={ShellQuoting.Quote(value.Value)}"));
}
