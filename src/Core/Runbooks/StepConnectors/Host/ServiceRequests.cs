using System.Collections.Frozen;

namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>
/// Which calls of <c>systemctl</c> a step may make on its worker's machine: every one that only reads, and the changing ones for exactly the units
/// that the step names. An option that is not known here is refused, because some of them reach other machines or other roots.
/// </summary>
public static class ServiceRequests
{
    private static readonly FrozenSet<string> Reading = new[]
    {
        "status",
        "show",
        "cat",
        "is-active",
        "is-enabled",
        "is-failed",
        "is-system-running",
        "list-units",
        "list-unit-files",
        "list-timers",
        "list-sockets",
        "list-dependencies",
    }.ToFrozenSet(StringComparer.Ordinal);

    private static readonly FrozenSet<string> Changing = new[]
    {
        "start", "stop", "restart", "reload", "try-restart", "reload-or-restart", "try-reload-or-restart",
    }.ToFrozenSet(StringComparer.Ordinal);

    private static readonly FrozenSet<string> Flags = new[]
    {
        "--failed",
        "--all",
        "-a",
        "--full",
        "-l",
        "--no-pager",
        "--no-legend",
        "--plain",
        "--quiet",
        "-q",
        "--value",
        "--reverse",
        "--after",
        "--before",
        "--recursive",
        "--no-block",
        "--wait",
        "--legend=false",
        "--with-dependencies",
    }.ToFrozenSet(StringComparer.Ordinal);

    private static readonly FrozenSet<string> Valued = new[]
    {
        "--lines",
        "-n",
        "--output",
        "-o",
        "--property",
        "-p",
        "-P",
        "--state",
        "--type",
        "-t",
    }.ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Whether a call that may be made changes units: the service manager does that, whether or not anybody waits for it.</summary>
    public static bool Changes(IReadOnlyList<string> arguments) => arguments.Any(Changing.Contains);

    /// <summary>Why a call may not be made; null when it may.</summary>
    /// <param name="arguments">What stands behind <c>systemctl</c>.</param>
    /// <param name="units">Units that the step may change.</param>
    public static string? Refusal(IReadOnlyList<string> arguments, ImmutableArray<string> units)
    {
        var operands = new List<string>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (!word.StartsWith('-'))
                operands.Add(word);
            else if (Valued.Contains(word))
                i++;
            else if (!Flags.Contains(word) && !Valued.Contains(word.Split('=')[0]))
                return $"systemctl {word} is not available to steps";
        }

        // Without a verb systemctl lists units.
        if (operands.Count == 0 || Reading.Contains(operands[0]))
            return null;
        if (!Changing.Contains(operands[0]))
            return $"systemctl {operands[0]} is not available to steps";
        if (operands.Count == 1)
            return $"systemctl {operands[0]} requires a unit name";
        var foreign = operands
            .Skip(1)
            .FirstOrDefault(unit => !ServiceUnits.IsName(unit) || !units.Any(own => ServiceUnits.Full(own) == ServiceUnits.Full(unit)));
        return foreign is null
            ? null
            : $"this step is not allowed to {operands[0]} {foreign} because it lists "
                + $"{(units.IsEmpty ? "no services" : "services: " + string.Join(", ", units))}";
    }
}
