using System.Collections.Frozen;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Selects how much of a seed's simulation runs: all of it, or the part left after shrinking. It round-trips through <see cref="ToString"/>
/// and <see cref="TryParse"/>, so a shrunk run is reproducible.
/// </summary>
internal sealed record SimulationScope
{
    public static SimulationScope Full { get; } = new();

    /// <summary>The categories of faults that may be injected.</summary>
    public FaultKinds Allowed { get; init; } = FaultKinds.All;

    /// <summary>The tickets that simulated users work on, or null for all of the seed's tickets.</summary>
    public FrozenSet<int>? Tickets { get; init; }

    /// <summary>The maximum number of workers.</summary>
    public int Workers { get; init; } = int.MaxValue;

    /// <summary>The time after which fault injection stops, or null to use the seed's duration.</summary>
    public TimeSpan? CalmAfter { get; init; }

    /// <summary>Scale factor for fault durations, such as outages and freezes. 1 leaves them unchanged.</summary>
    public double Stretch { get; init; } = 1;

    /// <summary>The only faults to inject, or null for all of the seed's faults.</summary>
    public FrozenSet<FaultOccurrence>? Only { get; init; }

    /// <summary>Whether every plan ends with a loop and a cleanup. The model does not know them, so only the invariants apply.</summary>
    public bool HasFlowSteps { get; init; }

    public override string ToString()
    {
        var parts = new List<string>();
        if (Allowed != FaultKinds.All) parts.Add("faults=" + Allowed.ToString().Replace(", ", "+", StringComparison.Ordinal).ToLowerInvariant());
        if (HasFlowSteps) parts.Add("plans=flow");
        if (Tickets is { } tickets) parts.Add("tickets=" + string.Join('+', tickets.Order()));
        if (Workers < int.MaxValue) parts.Add(string.Create(CultureInfo.InvariantCulture, $"workers={Workers}"));
        if (CalmAfter is { } calm) parts.Add(string.Create(CultureInfo.InvariantCulture, $"calm={calm.TotalSeconds:0.###}"));
        if (Stretch < 1) parts.Add(string.Create(CultureInfo.InvariantCulture, $"stretch={Stretch:0.####}"));
        if (Only is { } only) parts.Add("only=" + string.Join('+', only.OrderBy(s => s.Fault, StringComparer.Ordinal).ThenBy(s => s.Number)));
        return string.Join(';', parts);
    }

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null and sets <paramref name="error"/> if the text is invalid.</summary>
    public static SimulationScope? TryParse(string text, out string? error)
    {
        var scope = Full;
        foreach (var part in text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var equalsIndex = part.IndexOf('=', StringComparison.Ordinal);
            var (name, value) = equalsIndex < 0 ? (part, "") : (part[..equalsIndex], part[(equalsIndex + 1)..]);
            if (ApplySetting(scope, name, value) is not { } next)
            {
                error = $"'{part}' is not one of faults=A+B, plans=flow, tickets=1+2, workers=N, calm=SECONDS, stretch=0..1, only=Fault:1+Fault:2";
                return null;
            }

            scope = next;
        }

        error = null;
        return scope;
    }

    private static SimulationScope? ApplySetting(SimulationScope scope, string name, string value) =>
        name switch
        {
            "faults" => Enum.TryParse<FaultKinds>(value.Replace('+', ','), ignoreCase: true, out var faults) ? scope with { Allowed = faults } : null,
            "plans" => value == "flow" ? scope with { HasFlowSteps = true } : null,
            "tickets" => ParseNumberSet(value) is { } tickets ? scope with { Tickets = tickets } : null,
            "workers" => int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var workers) && workers > 0
                ? scope with
                {
                    Workers = workers,
                }
                : null,
            "calm" => ParseNumber(value) is { } calm ? scope with { CalmAfter = TimeSpan.FromSeconds(calm) } : null,
            "stretch" => ParseNumber(value) is { } stretch and <= 1 ? scope with { Stretch = stretch } : null,
            "only" => ParseFaultOccurrences(value) is { } only ? scope with { Only = only } : null,
            _ => null,
        };

    private static double? ParseNumber(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static FrozenSet<int>? ParseNumberSet(string text)
    {
        var numbers = new List<int>();
        foreach (var token in text.Split('+', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!int.TryParse(token, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return null;
            numbers.Add(number);
        }

        return numbers.ToFrozenSet();
    }

    private static FrozenSet<FaultOccurrence>? ParseFaultOccurrences(string text)
    {
        var occurrences = new List<FaultOccurrence>();
        foreach (var token in text.Split('+', StringSplitOptions.RemoveEmptyEntries))
        {
            var colonIndex = token.LastIndexOf(':');
            if (colonIndex <= 0 || !int.TryParse(token.AsSpan(colonIndex + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                return null;
            occurrences.Add(new(token[..colonIndex], number));
        }

        return occurrences.ToFrozenSet();
    }
}
