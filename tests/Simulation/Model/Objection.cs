namespace Cavra.Actors.Simulation.Model;

/// <summary>Thrown when the observed behavior violates the reference model.</summary>
internal sealed class Objection(string message) : Exception(message)
{
    /// <summary>Throws if <paramref name="condition"/> is false.</summary>
    public static void Require(bool condition, string message)
    {
        if (!condition) throw new Objection(message);
    }

    /// <summary>Throws if the two values differ.</summary>
    public static void RequireEqual<T>(T? actual, T? expected, string description)
    {
        if (!EqualityComparer<T?>.Default.Equals(actual, expected)) throw new Objection($"{description} is {FormatValue(actual)}, not {FormatValue(expected)}");
    }

    /// <summary>Throws if the two sequences differ.</summary>
    public static void RequireSequenceEqual<T>(IEnumerable<T> actual, IEnumerable<T> expected, string description)
    {
        if (!actual.SequenceEqual(expected)) throw new Objection($"{description} is [{string.Join(' ', actual)}], not [{string.Join(' ', expected)}]");
    }

    private static string FormatValue<T>(T? value) => value is null ? "null" : value is DateTimeOffset timestamp ? timestamp.ToString("O") : value.ToString() ?? "null";
}
