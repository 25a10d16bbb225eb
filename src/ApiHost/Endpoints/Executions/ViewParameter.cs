using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Reads the <c>view</c> query parameter, which selects the full or the brief form of a response.</summary>
internal static class ViewParameter
{
    public const string Name = "view";
    public const string Brief = "brief";
    private const string ErrorMessage = "must be full or brief";

    public static readonly QueryParameterDoc RunDoc = CreateDoc("add a summary, and list only the most relevant steps and hosts of a large run");

    public static QueryParameterDoc CreateDoc(string briefEffect) =>
        new(Name, $"Set to brief to {briefEffect} (default: full)", Schema: QueryParameterDoc.CreateEnumSchema("full, brief"));

    /// <summary>Returns whether the request asks for the brief form. Reports an invalid value to the reader.</summary>
    public static bool ReadIsBrief(QueryParameterReader query)
    {
        var view = query.ReadText(Name);
        if (view is not (null or "full" or Brief)) query.Fail<string>(Name, ErrorMessage);
        return view == Brief;
    }

    /// <summary>
    /// Validates the parameter on a POST route, and writes a 400 response if it is invalid. These routes ignore unknown parameters, because
    /// existing clients may send some.
    /// </summary>
    public static async ValueTask<bool> ValidateOrWriteProblemAsync(HttpContext context)
    {
        if (!context.Request.Query.TryGetValue(Name, out var values) || values is ["full" or Brief]) return true;
        await ProblemResponseWriter.WriteValidationErrorAsync(context, Name, ErrorMessage);
        return false;
    }

    public static bool IsBrief(HttpContext context) => context.Request.QueryString.HasValue && context.Request.Query[Name] == Brief;
}
