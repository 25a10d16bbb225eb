using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Registries;

/// <summary>Creates refusals for invalid request fields.</summary>
public static class FieldRefusalFactory
{
    public static Refusal Create(string field, string message) => Refusal.Create(ApiError.ValidationFailed, $"{field}: {message}") with
    {
        Errors = ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty.Add(field, [message]),
    };
}
