namespace Cavra.Actors.Simulation.Model;

/// <summary>Thrown when the observed behavior violates the reference model.</summary>
internal sealed class Objection(string what) : Exception(what)
{
    /// <summary>Throws if <paramref name="holds"/> is false.</summary>
    public static void Unless(bool holds, string what)
    {
        if (!holds) throw new Objection(what);
    }

    /// <summary>Throws if the two values differ.</summary>
    public static void UnlessSame<T>(T? actual, T? expected, string what)
    {
        if (!EqualityComparer<T?>.Default.Equals(actual, expected)) throw new Objection($"{what} is {Show(actual)}, not {Show(expected)}");
    }

    /// <summary>Throws if the two sequences differ.</summary>
    public static void UnlessSameList<T>(IEnumerable<T> actual, IEnumerable<T> expected, string what)
    {
        if (!actual.SequenceEqual(expected)) throw new Objection($"{what} is [{string.Join(' ', actual)}], not [{string.Join(' ', expected)}]");
    }

    private static string Show<T>(T? value) => value is null ? "null" : value is DateTimeOffset at ? at.ToString("O") : value.ToString() ?? "null";
}
