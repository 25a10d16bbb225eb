using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>The set of values that a variable in a condition can have.</summary>
internal sealed partial class ValueDomain
{
    private ValueDomain(string description, Func<object, bool> contains) => (Description, Contains) = (description, contains);

    public static ValueDomain Boolean { get; } = new("true or false, without quotes", value => value is bool) { Values = [true, false] };

    /// <summary>
    /// Any string. An ordering comparison with a number is not rejected here; it is reported when the condition is evaluated.
    /// </summary>
    public static ValueDomain Text { get; } = new("text; quote the value, or convert the field with int()", value => value is string)
    {
        IsValidBound = _ => true,
    };

    public static ValueDomain Number { get; } = new("a number, without quotes", value => value is double);

    /// <summary>A time of day such as <c>09:00</c>. Times are compared as strings, so each component must have two digits.</summary>
    public static ValueDomain Time { get; } = new(
        "a time from '00:00' to '23:59', with two digits for the hour", v => MatchesDateTimeFormat(v, "HH:mm"))
    {
        Values = [.. Enumerable.Range(0, 24 * 60).Select(m => string.Create(CultureInfo.InvariantCulture, $"{m / 60:00}:{m % 60:00}"))],
        IsValidBound = value => value is string text && TimeBoundRegex.IsMatch(text),
    };

    /// <summary>A date such as <c>2026-12-24</c>, compared as a string.</summary>
    public static ValueDomain Date { get; } = new("a date such as '2026-12-24'", value => MatchesDateTimeFormat(value, "yyyy-MM-dd"))
    {
        IsValidBound = value => value is string text && DateBoundRegex().IsMatch(text),
    };

    /// <summary>A description of the valid values, for use in error messages.</summary>
    public string Description { get; }

    /// <summary>Tests whether a value belongs to the domain. Numbers are passed as <c>double</c>.</summary>
    public Func<object, bool> Contains { get; }

    /// <summary>
    /// Tests whether a value is a valid bound in an ordering comparison. If null, only values in the domain are valid bounds.
    /// </summary>
    public Func<object, bool>? IsValidBound { get; private init; }

    /// <summary>All values in the domain, or a default array if there are too many to list.</summary>
    public ImmutableArray<object> Values { get; private init; }

    /// <summary>Creates a domain that contains only the given strings.</summary>
    public static ValueDomain CreateChoice(IEnumerable<string> choices) => CreateChoice([.. choices.Cast<object>()]);

    /// <summary>Creates a domain that contains only the given strings, numbers or Booleans.</summary>
    public static ValueDomain CreateChoice(ImmutableArray<object> choices) =>
        new("one of " + string.Join(", ", choices.Select(FormatValue)), choices.Contains)
        {
            Values = choices,
            IsValidBound = value => value is double ? choices.Any(choice => choice is double) : choices.Contains(value),
        };

    /// <summary>Creates a domain of the integers in an inclusive range. Every value is stored, so keep the range small.</summary>
    public static ValueDomain CreateRange(int min, int max) =>
        new($"a whole number from {min} to {max}", value => value is double number && double.IsInteger(number) && number >= min && number <= max)
        {
            Values = [.. Enumerable.Range(min, max - min + 1).Select(number => (object)(double)number)],
            IsValidBound = value => value is double,
        };

    /// <summary>Creates a domain of the integers greater than or equal to a minimum.</summary>
    public static ValueDomain CreateAtLeast(int min) =>
        new($"a whole number of at least {min}", value => value is double number && double.IsInteger(number) && number >= min)
        {
            IsValidBound = value => value is double,
        };

    /// <summary>Formats a value as a CEL literal.</summary>
    public static string FormatValue(object value) => value switch
    {
        string text => $"'{text}'",
        bool flag => flag ? "true" : "false",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    /// <summary>Returns a copy of the domain that also contains the empty string, which is the value of an omitted optional input.</summary>
    public ValueDomain AllowEmpty() => new(Description + ", or '' when it is not set", value => value is "" || Contains(value))
    {
        Values = Values.IsDefault ? default : Values.Add(""),
        IsValidBound = IsValidBound,
    };

    /// <summary>Returns enough sample values to produce every possible outcome of comparisons with the given literals.</summary>
    public IEnumerable<object> GetSampleValues(IReadOnlyCollection<object> literals)
    {
        if (!Values.IsDefault)
            return Values;
        var numbers = literals.OfType<double>().Append(int.MaxValue).Order().ToList();
        var between = numbers.Zip(numbers.Skip(1), (low, high) => (low + high) / 2);
        var texts = literals.OfType<string>().SelectMany(text => new[] { text, text + '\0' }).Append("");
        return numbers.SelectMany(n => new[] { Math.Ceiling(n) - 1, n, Math.Floor(n) + 1 }).Concat(between)
            .Cast<object>().Where(Contains).Concat(texts);
    }

    /// <summary>Returns the valid choice closest to a misspelled value, or null if none is close.</summary>
    public string? SuggestChoice(object value)
    {
        if (value is not string { Length: > 0 } text || Values.IsDefault || this == Time)
            return null;
        var choices = Values.OfType<string>().Where(choice => choice.Length > 0).ToList();
        var closest = SpellingSuggester.FindClosestMatch(text, choices.Select(Normalize));
        return choices.Find(choice => Normalize(choice) == closest)
            ?? choices.Find(c => c.StartsWith(text, StringComparison.OrdinalIgnoreCase) || text.StartsWith(c, StringComparison.OrdinalIgnoreCase));

        static string Normalize(string choice) => choice.Replace('-', '_').ToLowerInvariant();
    }

    private static bool MatchesDateTimeFormat(object value, string format) =>
        value is string text && DateTime.TryParseExact(text, format, CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    private static BoundedRegex TimeBoundRegex => field ??= new(
        @"\A(([01][0-9]|2[0-3])(:[0-5][0-9]){0,2}|24(:00){0,2})\z", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"\A[0-9]{4}(-(0[1-9]|1[0-2])(-(0[1-9]|[12][0-9]|3[01]))?)?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DateBoundRegex();
}
