using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The <c>view</c> query parameter, which selects the full or the brief form of a response.</summary>
internal static class ViewParameter
{
    public const string Name = "view";
    public const string Full = "full";
    public const string Brief = "brief";

    public static bool IsBrief(HttpContext context) => context.Request.QueryString.HasValue && context.Request.Query[Name] == Brief;
}

/// <summary>The query of a route that responds with one run.</summary>
internal record RunViewQuery : IApiRequest
{
    [AllowedValues(ViewParameter.Full, ViewParameter.Brief)]
    [Description("Set to brief to add a summary, and list only the most relevant steps and hosts of a large run (default: full)")]
    public string? View { get; init; }

    public bool IsBrief() => View == ViewParameter.Brief;
}
