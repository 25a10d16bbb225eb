namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// Limits the total cost of evaluating the conditions of one request. Cost is counted in operations rather than time, so a request has the
/// same outcome on every machine. Not thread-safe.
/// </summary>
public sealed class EvaluationBudget
{
    /// <summary>The maximum number of operations per request. One operation is roughly one token of a condition, evaluated once.</summary>
    public const long MaxCost = 5_000_000;

    /// <summary>The error message for a condition that exceeds the cost limit.</summary>
    internal static readonly string ExceededMessage = string.Create(
        CultureInfo.InvariantCulture,
        $"it exceeds the cost limit of {MaxCost:N0} operations per request; avoid nested loops, or select fewer hosts or values");

    /// <summary>The operations used so far.</summary>
    public long Spent { get; private set; }

    /// <summary>Whether the cost limit was exceeded. Once it is, no further condition can be evaluated.</summary>
    public bool IsExceeded => Spent > MaxCost;

    /// <summary>Caches evaluation results for this request, because most steps of a plan evaluate a condition with the same values.</summary>
    internal Dictionary<CelProgram.EvaluationCacheKey, CelProgram.CachedEvaluation> ResultCache { get; } = [];

    /// <summary>Adds the cost to the total. Returns false if the limit is exceeded.</summary>
    internal bool TryCharge(long cost)
    {
        Spent += cost;
        return !IsExceeded;
    }
}
