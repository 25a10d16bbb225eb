using System.Collections.Frozen;

namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>
/// Decides which <c>systemctl</c> calls a step may make on the worker's machine. Read-only calls are always allowed, and mutating calls
/// only for the units that the step lists. Unknown options are rejected, because some options target another machine or root directory.
/// </summary>
public static class SystemctlCallValidator
{
    private static readonly FrozenSet<string> ReadOnlyVerbs = new[]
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

    private static readonly FrozenSet<string> MutatingVerbs = new[]
    {
        "start", "stop", "restart", "reload", "try-restart", "reload-or-restart", "try-reload-or-restart",
    }.ToFrozenSet(StringComparer.Ordinal);

    private static readonly FrozenSet<string> FlagOptions = new[]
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

    private static readonly FrozenSet<string> ValueOptions = new[]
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

    /// <summary>Returns whether an allowed call changes units. systemd completes such a change even if the caller stops waiting.</summary>
    public static bool IsMutatingCall(IReadOnlyList<string> arguments) => arguments.Any(MutatingVerbs.Contains);

    /// <summary>Returns the reason that a <c>systemctl</c> call is not allowed, or null if it is allowed.</summary>
    /// <param name="arguments">The arguments that follow <c>systemctl</c>.</param>
    /// <param name="allowedUnits">The units that the step may change.</param>
    public static string? GetDenialReason(IReadOnlyList<string> arguments, ImmutableArray<string> allowedUnits)
    {
        var operands = new List<string>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (!word.StartsWith('-'))
                operands.Add(word);
            else if (ValueOptions.Contains(word))
                i++;
            else if (!FlagOptions.Contains(word) && !ValueOptions.Contains(word.Split('=')[0]))
                return $"systemctl {word} is not allowed in a step";
        }

        // Without a verb, `systemctl` lists units, which is read-only.
        if (operands.Count == 0 || ReadOnlyVerbs.Contains(operands[0]))
            return null;
        if (!MutatingVerbs.Contains(operands[0]))
            return $"systemctl {operands[0]} is not allowed in a step";
        if (operands.Count == 1)
            return $"systemctl {operands[0]} requires a unit name";
        var unlistedUnit = operands
            .Skip(1)
            .FirstOrDefault(unit => !SystemdUnitName.IsValid(unit)
                || !allowedUnits.Any(allowed => SystemdUnitName.AddDefaultSuffix(allowed) == SystemdUnitName.AddDefaultSuffix(unit)));
        return unlistedUnit is null
            ? null
            : $"this step is not allowed to {operands[0]} {unlistedUnit} because the step lists "
                + $"{(allowedUnits.IsEmpty ? "no services" : "services: " + string.Join(", ", allowedUnits))}";
    }
}
