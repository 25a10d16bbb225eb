namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// The cost that the conditions of one request may use together. Cost is counted in operations, not time, so a request has the same outcome on every
/// machine. Not thread-safe.
/// </summary>
public sealed class EvaluationBudget
{
    /// <summary>The most operations per request. One operation is about one token of a condition, evaluated once.</summary>
    public const long MaxCost = 5_000_000;

    /// <summary>Why a condition was not evaluated, and the fix.</summary>
    internal static readonly string Problem = string.Create(
        CultureInfo.InvariantCulture,
        $"it exceeds the cost limit of {MaxCost:N0} operations per request; avoid nested loops, or select fewer hosts or values");

    /// <summary>The operations used so far.</summary>
    public long Spent { get; private set; }

    /// <summary>Whether the limit was exceeded. No condition can be decided after that.</summary>
    public bool IsExceeded => Spent > MaxCost;

    /// <summary>Results of this request. The steps of a plan mostly give a condition the same values.</summary>
    internal Dictionary<CelProgram.Call, CelProgram.Result> Results { get; } = [];

    /// <summary>Adds a cost; false when the limit is exceeded.</summary>
    internal bool TryCharge(long cost)
    {
        Spent += cost;
        return !IsExceeded;
    }
}
