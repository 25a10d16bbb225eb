using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The endpoints for guided mode. <see cref="AdHocCommandEndpoints"/> runs the blocks.</summary>
internal sealed class NotebookEndpoints(InvestigationRouteResolver resolver, NotebookService service)
{
    private const int MaxHosts = 100;
    private const int MaxNameLength = 256;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations/{id}/notebook").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", GetNotebookAsync, new RouteDoc("Get an investigation's Markdown document, split into text blocks and runnable command blocks")
        {
            ResponseType = typeof(Notebook),
        });
        group.MapPost("", UpdateNotebookAsync, new RouteDoc("Update an investigation's notebook: save placeholder values, set the target hosts, skip a block or reset the shell state")
        {
            ResponseType = typeof(Notebook),
            Body = new("NotebookChange", static body => ReadChange(body)),
            BodyExample = """{"values":[{"name":"namespace","value":"shop"}],"hosts":["role=web"]}""",
            ErrorCodes = [ApiError.InvestigationClosed],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static NotebookChange ReadChange(JsonBody body)
    {
        var values = body.ReadObjectList("values", "Placeholder values to save. Secret values are encrypted and never returned", ReadValue);
        if (values.Length > NotebookProgress.MaxValues) body.Fail("values", $"must have at most {NotebookProgress.MaxValues} items");
        return new()
        {
            Values = values,
            Hosts = body.ReadNameList("hosts",
                "Names or selectors of the hosts that command blocks run on by default. Send an empty list to run them in a sandbox on a worker",
                MaxHosts, MaxNameLength),
            Skip = body.ReadName("skip", "The ID of a block to mark as skipped", MaxNameLength),
            ResetsShell = body.Flag("reset_shell", "Set to true to reset the shell variables and working directory that earlier blocks set") ?? false,
        };
    }

    private static NamedValue ReadValue(JsonBody body)
    {
        var name = body.ReadName("name", "The placeholder's name", MaxNameLength, required: true);
        var value = body.ReadString("value", "The value to substitute. If the value is empty, the placeholder is not replaced", NotebookProgress.MaxValueLength) ?? "";
        if (name is not null && !NotebookPlaceholders.IsValidName(name))
            body.Fail("name", "must be a placeholder name that consists of letters, digits and underscores, such as pod_name or $NAMESPACE");
        if (value.Any(char.IsControl)) body.Fail("value", "must be a single line without control characters");
        return new(name ?? "", value);
    }

    private async Task GetNotebookAsync(HttpContext context)
    {
        if (await resolver.FindOrWriteProblemAsync(context) is not { } stored) return;
        var notebook = await service.GetNotebookAsync(AuthenticatedCaller.FromContext(context).Actor, stored, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, notebook);
    }

    private async Task UpdateNotebookAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var change = ReadChange(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await resolver.FindOpenOrWriteProblemAsync(context) is not { } stored)
            return;
        await NamedResourceHelper.WriteEditResultAsync(
            context, await service.UpdateNotebookAsync(NamedResourceHelper.GetAuthor(context), stored, change, context.RequestAborted));
    }
}
