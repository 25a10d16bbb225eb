using System.Net.Mime;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Assurance;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Creates the responses of assurance queries.</summary>
internal static class AssuranceResults
{
    public static readonly PlainError NotFound = new(ApiError.NotFound, "The resource was not found.");

    public static IResult FromDocument<T>(T document, ApiCaller caller) => FromJson(AssuranceJsonSerializer.Serialize(document), caller);

    /// <summary>Hides connector addresses if the caller is only a viewer. All other roles work with connectors.</summary>
    public static IResult FromJson(string json, ApiCaller caller)
    {
        var canSeeAddresses = caller.Actor.Roles.Any(role => role != Roles.Viewer && Roles.All.Contains(role));
        if (canSeeAddresses) return TypedResults.Text(json, MediaTypeNames.Application.Json);
        var document = JsonNode.Parse(json)!;
        SensitiveDataGuard.RedactProviderAddresses(document);
        return TypedResults.Text(AssuranceJsonSerializer.Serialize(document), MediaTypeNames.Application.Json);
    }
}
