using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>The values that a name in a condition can have.</summary>
internal sealed partial class ValueDomain
{
    private ValueDomain(string description, Func<object, bool> contains) => (Description, Contains) = (description, contains);

    /// <summary>True or false.</summary>
    public static ValueDomain Boolean { get; } = new("true or false, without quotes", value => value is bool) { Values = [true, false] };

    /// <summary>Any text. Ordering it against a number is reported when the condition is evaluated.</summary>
    public static ValueDomain Text { get; } = new("text; quote the value, or convert the field with int()", value => value is string)
    {
        IsValidBound = _ => true,
    };

    /// <summary>Any number.</summary>
    public static ValueDomain Number { get; } = new("a number, without quotes", value => value is double);

    /// <summary>A time of day such as 09:00. Times are compared as text, so every part needs two digits.</summary>
    public static ValueDomain Time { get; } = new("a time from '00:00' to '23:59', with two digits for the hour", v => IsFormatted(v, "HH:mm"))
    {
        Values = [.. Enumerable.Range(0, 24 * 60).Select(m => string.Create(CultureInfo.InvariantCulture, $"{m / 60:00}:{m % 60:00}"))],
        IsValidBound = value => value is string text && TimeBound().IsMatch(text),
    };

    /// <summary>A date such as 2026-12-24, compared as text.</summary>
    public static ValueDomain Date { get; } = new("a date such as '2026-12-24'", value => IsFormatted(value, "yyyy-MM-dd"))
    {
        IsValidBound = value => value is string text && DateBound().IsMatch(text),
    };

    /// <summary>The valid values, as an error message names them.</summary>
    public string Description { get; }

    /// <summary>Whether the name can have a value. Numbers are given as <c>double</c>.</summary>
    public Func<object, bool> Contains { get; }

    /// <summary>Whether it makes sense to order the name against a value; null when only its own values do.</summary>
    public Func<object, bool>? IsValidBound { get; private init; }

    /// <summary>All values; default when there are too many to list.</summary>
    public ImmutableArray<object> Values { get; private init; }

    /// <summary>Creates a domain of the listed texts.</summary>
    public static ValueDomain CreateChoice(IEnumerable<string> choices) => CreateChoice([.. choices.Cast<object>()]);

    /// <summary>Creates a domain of the listed texts, numbers or Booleans.</summary>
    public static ValueDomain CreateChoice(ImmutableArray<object> choices) =>
        new("one of " + string.Join(", ", choices.Select(FormatValue)), choices.Contains)
        {
            Values = choices,
            IsValidBound = value => value is double ? choices.Any(choice => choice is double) : choices.Contains(value),
        };

    /// <summary>Creates a domain of the whole numbers in a small range.</summary>
    public static ValueDomain CreateRange(int min, int max) =>
        new($"a whole number from {min} to {max}", value => value is double number && double.IsInteger(number) && number >= min && number <= max)
        {
            Values = [.. Enumerable.Range(min, max - min + 1).Select(number => (object)(double)number)],
            IsValidBound = value => value is double,
        };

    /// <summary>Creates a domain of the whole numbers from a minimum on.</summary>
    public static ValueDomain CreateMinimum(int min) =>
        new($"a whole number of at least {min}", value => value is double number && double.IsInteger(number) && number >= min)
        {
            IsValidBound = value => value is double,
        };

    /// <summary>Formats a value as a condition writes it.</summary>
    public static string FormatValue(object value) => value switch
    {
        string text => $"'{text}'",
        bool flag => flag ? "true" : "false",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    /// <summary>Adds the empty text, which is the value of an optional input that was not given.</summary>
    public ValueDomain AllowEmpty() => new(Description + ", or '' when it is not set", value => value is "" || Contains(value))
    {
        Values = Values.IsDefault ? default : Values.Add(""),
        IsValidBound = IsValidBound,
    };

    /// <summary>Lists enough values to reach every outcome of comparisons with the given literals.</summary>
    public IEnumerable<object> ListSamples(IReadOnlyCollection<object> literals)
    {
        if (!Values.IsDefault)
            return Values;
        var numbers = literals.OfType<double>().Append(int.MaxValue).Order().ToList();
        var between = numbers.Zip(numbers.Skip(1), (low, high) => (low + high) / 2);
        var texts = literals.OfType<string>().SelectMany(text => new[] { text, text + '\0' }).Append("");
        return numbers.SelectMany(n => new[] { Math.Ceiling(n) - 1, n, Math.Floor(n) + 1 }).Concat(between)
            .Cast<object>().Where(Contains).Concat(texts);
    }

    /// <summary>Finds the choice that a misspelled value most likely means.</summary>
    public string? SuggestChoice(object value)
    {
        if (value is not string { Length: > 0 } text || Values.IsDefault || this == Time)
            return null;
        var choices = Values.OfType<string>().Where(choice => choice.Length > 0).ToList();
        var near = NearMiss.Find(text, choices.Select(Normalize));
        return choices.Find(choice => Normalize(choice) == near)
            ?? choices.Find(c => c.StartsWith(text, StringComparison.OrdinalIgnoreCase) || text.StartsWith(c, StringComparison.OrdinalIgnoreCase));

        static string Normalize(string choice) => choice.Replace('-', '_').ToLowerInvariant();
    }

    private static bool IsFormatted(object value, string format) =>
        value is string text && DateTime.TryParseExact(text, format, CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    [GeneratedRegex(@"\A(([01][0-9]|2[0-3])(:[0-5][0-9]){0,2}|24(:00){0,2})\z", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex TimeBound();

    [GeneratedRegex(@"\A[0-9]{4}(-(0[1-9]|1[0-2])(-(0[1-9]|[12][0-9]|3[01]))?)?\z", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex DateBound();
}
