using Cavra.Actors.Client;
using Cavra.Actors.Runbooks.Targets;

namespace Cavra.Actors.Cli.Targets;

/// <summary>Converts between the values of a target's fields and the API's requests and responses.</summary>
internal static class TargetApiConverter
{
    /// <summary>Creates a request from values by field name. Those fields can be replaced afterward, but not read.</summary>
    internal static TRequest CreateRequest<TRequest>(IReadOnlyDictionary<string, object> values)
        where TRequest : ApiRequest, new()
    {
        var request = new TRequest();
        foreach (var (name, value) in values) request.Set(name, ToApiValue(value));
        return request;
    }

    /// <summary>Returns the values of the fields that are set in a target.</summary>
    internal static Dictionary<string, object> ListValues<T>(IEnumerable<TargetField<T>> fields, T target) =>
        fields.Where(f => f.IsSet(target)).ToDictionary(f => f.Name, f => f.GetValue(target)!, StringComparer.Ordinal);

    /// <summary>Returns the values of the fields that are set in a request or response.</summary>
    internal static Dictionary<string, object> ReadValues<T>(IEnumerable<TargetField<T>> fields, ApiValue target) =>
        fields.Select(f => (f.Name, Value: FromApiValue(target[f.Name]))).Where(entry => TargetValues.IsSet(entry.Value))
            .ToDictionary(entry => entry.Name, entry => entry.Value!, StringComparer.Ordinal);

    private static ApiValue ToApiValue(object value) => value switch
    {
        bool flag => flag,
        int number => (long)number,
        ImmutableArray<string> items => items.ToArray(),
        ImmutableSortedDictionary<string, string> entries =>
            ApiValue.FromProperties(entries.Select(entry => KeyValuePair.Create(entry.Key, (ApiValue)entry.Value))),
        _ => (ApiValue)(string)value,
    };

    private static object? FromApiValue(ApiValue value) => value switch
    {
        { Boolean: { } flag } => flag,
        { Number: { } number } => (int)number,
        { IsString: true } => value.Text,
        { IsArray: true } => value.Items.Select(item => item.Text).ToImmutableArray(),
        { IsObject: true } => value.Properties.ToImmutableSortedDictionary(entry => entry.Key, entry => entry.Value.Text, StringComparer.Ordinal),
        _ => null,
    };
}
