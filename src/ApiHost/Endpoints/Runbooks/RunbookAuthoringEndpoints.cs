using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The endpoints that save and validate a runbook. Their body is the runbook's source.</summary>
internal sealed class RunbookAuthoringEndpoints(IGrainFactory grains, IInputFileStore files, RunbookReviewer reviewer)
{
    private const string Yaml = "application/yaml";
    private const string Json = "application/json";
    private const string Markdown = "text/markdown";
    private const string Example = "runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - name: Hello\n    command: [\"/bin/echo\", \"hello\"]\n";

    private readonly RunbookSecretScanner _secretScanner = new(files);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/runbooks").RequireAuthorization(AccessPolicies.Read);
        group.MapPut("/{id}", SaveAsync)
            .WithSummary("Save a runbook. A new version is created only if the content has changed")
            .AcceptsContent(Yaml, Json, Markdown)
            .WithRequestExample(Example)
            .WithResponseExample("""{"runbook_id":"rb-example","version":2,"digest":"...","unchanged":false,"uses":[],"used_by":["runbook rb-deploy"],"warnings":[]}""")
            .WithIfMatch()
            .ProducesErrors(ApiError.VersionConflict, ApiError.FolderMissing, ApiError.RunbookIdTaken)
            .RequireAuthorization(AccessPolicies.EditRunbooks);
        group.MapPost("/validate", ValidateAsync)
            .WithSummary("Validate a runbook and return the line and column of each problem found")
            .AcceptsContent(Yaml, Json, Markdown)
            .WithRequestExample(Example)
            .IgnoreUnknownQuery();
    }

    private async Task<ApiResult<SavedRunbook>> SaveAsync(string id, Query<RunbookSaveQuery> query, ApiCaller caller, HttpContext context)
    {
        if (await RequestBodyReader.ReadTextAsync(context, IsRunbookMediaType) is not { } text) return ApiResult<SavedRunbook>.ProblemWritten;
        var runbookId = RunbookIds.Normalize(id);
        var headers = context.Request.Headers;
        var expectedDigest = headers.IfMatch.Count == 0 ? null : headers.IfMatch.ToString().Trim().Trim('"');
        var command = new PutRunbook(caller.Actor, runbookId, text, GetMediaType(context), expectedDigest, caller.TraceId)
        {
            Folders = query.Value.ParseFolders()!,
            NamingFile = query.Value.File,
            ShouldReplace = query.Value is { Replace: true, File: not null },
            IsCreateOnly = headers.IfNoneMatch == "*",
            IsTeamEdit = !caller.Actor.HasRole(Roles.Admin),
            GrantedDigests = await GrantEditGuard.ListDigestsAsync(context, runbookId),
            MustKeepGrants = GrantEditGuard.MustKeepGrants(context),
        };
        var secrets = await _secretScanner.FindAsync(caller.Tenant, text, command.Folders, context.RequestAborted);
        if (!secrets.IsEmpty) return await WriteProblemsAsync(context, secrets);
        var reply = await grains.GetGrain<IRunbookCatalog>(caller.Tenant.Value).SaveRunbookAsync(command);
        if (!reply.Problems.IsEmpty) return await WriteProblemsAsync(context, reply.Problems);
        if (reply.Refusal is { } refusal) return refusal;

        var saved = await reviewer.DescribeSavedAsync(caller.Tenant, reply, text, GetMediaType(context), context.RequestAborted);
        context.Response.Headers.ETag = $"\"{saved.Digest}\"";
        if (!reply.Created) return saved;
        context.Response.Headers.Location = $"/api/v1/runbooks/{saved.RunbookId}";
        return ApiResults.Created(saved);
    }

    private async Task<ApiResult<RunbookValidation>> ValidateAsync(Query<RunbookValidationQuery> query, ApiCaller caller, HttpContext context)
    {
        if (await RequestBodyReader.ReadTextAsync(context, IsRunbookMediaType) is not { } text) return ApiResult<RunbookValidation>.ProblemWritten;
        return await reviewer.ValidateAsync(caller.Tenant, text, GetMediaType(context), hasId: !string.IsNullOrEmpty(query.Value.Id));
    }

    private static async Task<ApiResult<SavedRunbook>> WriteProblemsAsync(HttpContext context, ImmutableArray<RunbookProblem> problems)
    {
        var detail = problems.Length == 1
            ? RunbookProblemFormatter.Format(problems[0])
            : $"The runbook has {problems.Length} problems. See the 'problems' field for details.";
        var errors = problems.GroupBy(p => p.Path).ToImmutableSortedDictionary(g => g.Key, g => g.Select(p => p.Message).ToImmutableArray());
        await ProblemResponseWriter.WriteAsync(context, Refusal.Create(ApiError.ValidationFailed, detail) with { Errors = errors }, problems);
        return ApiResult<SavedRunbook>.ProblemWritten;
    }

    private static bool IsRunbookMediaType(string mediaType) =>
        RequestBodyReader.IsJsonMediaType(mediaType)
        || mediaType.ToLowerInvariant() is Yaml or "application/x-yaml" or "text/yaml" or "text/x-yaml" or Markdown
        || mediaType.EndsWith("+yaml", StringComparison.OrdinalIgnoreCase);

    private static string GetMediaType(HttpContext context)
    {
        var mediaType = context.Request.ContentType!.Split(';')[0].Trim();
        if (RequestBodyReader.IsJsonMediaType(mediaType)) return Json;
        return mediaType.Equals(Markdown, StringComparison.OrdinalIgnoreCase) ? Markdown : Yaml;
    }
}
