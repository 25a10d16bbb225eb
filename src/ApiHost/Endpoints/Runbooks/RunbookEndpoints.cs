using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Endpoints.Workers;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The endpoints that list, get, save and validate runbooks.</summary>
internal sealed class RunbookEndpoints(
    IGrainFactory grains, ISourceDirectory sources, IInputFileStore files, AccessMapProvider access, FolderIndexLoader scripts)
{
    public static readonly Refusal NotFound = Refusal.Create(ApiError.RunbookNotFound, "The runbook or version was not found.");

    private const int MaxIds = 200;
    private const int MaxFolders = 8;
    private const string MarkdownMediaType = "text/markdown";
    private const string ExampleBody = "runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - name: Hello\n    command: [\"/bin/echo\", \"hello\"]\n";
    private static readonly ImmutableArray<string> RunbookMediaTypes = ["application/yaml", "application/json", MarkdownMediaType];

    private readonly RunbookSecretScanner _secretScanner = new(files);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/runbooks").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListRunbooksAsync, new RouteDoc("List the latest version of each runbook, sorted by ID")
        {
            ResponseType = typeof(Page<RunbookSummary>),
            QueryParameters =
            [
                new("text", "Search titles, IDs, owners, tags, descriptions, step names and target host names for these words"),
                new("order", "Sort order. 'best' returns a single page with the best matches first",
                    Schema: QueryParameterDoc.CreateEnumSchema("id, best")),
                new("retired", "Set to true to list archived runbooks", Schema: QueryParameterDoc.BooleanSchema),
                new("id", $"Return only the runbooks with these IDs, even if they are archived (at most {MaxIds} IDs)",
                    Schema: QueryParameterDoc.StringListSchema),
                .. QueryParameterDoc.PagingParameters,
            ],
        });
        new RunbookLifecycleEndpoints(grains).Map(group);
        group.MapTypedGet(
            "/{id}",
            GetRunbookAsync,
            new RouteDoc("Get a runbook version (default: the latest)")
            {
                QueryParameters = [new("version", "1, 2, ...", Schema: QueryParameterDoc.IntegerSchema)],
                ErrorCodes = [ApiError.RunbookNotFound],
            }
        );
        MapAuthoringEndpoints(group);
    }

    private void MapAuthoringEndpoints(IEndpointRouteBuilder group)
    {
        group
            .MapTypedPut(
                "/{id}",
                PutRunbookSourceAsync,
                new RouteDoc("Save a runbook. A new version is created only if the content has changed")
                {
                    Body = RequestBodyDoc.External,
                    BodyMediaTypes = RunbookMediaTypes,
                    BodyExample = ExampleBody,
                    ResponseExample = """{"runbook_id":"rb-example","version":2,"digest":"...","unchanged":false,"uses":[],"used_by":["runbook rb-deploy"],"warnings":[]}""",
                    QueryParameters =
                    [
                        new("folder",
                            "A folder that the steps use, in the format PATH:SHA256. First upload the folder as an archive with POST /api/v1/input-files. Repeat this parameter for each folder",
                            Schema: QueryParameterDoc.StringListSchema),
                        new("file", "The location of the file whose name is the ID. A runbook that was saved from elsewhere is then not replaced"),
                        new("replace", "Set to true to let the file replace such a runbook", Schema: QueryParameterDoc.BooleanSchema),
                    ],
                    ErrorCodes = [ApiError.VersionConflict, ApiError.FolderMissing, ApiError.RunbookIdTaken],
                    SupportsIfMatch = true,
                }
            )
            .RequireAuthorization(AccessPolicies.EditRunbooks);
        group.MapTypedPost(
            "/validate",
            ValidateRunbookAsync,
            new RouteDoc("Validate a runbook and return the line and column of each problem found")
            {
                Body = RequestBodyDoc.External,
                BodyMediaTypes = RunbookMediaTypes,
                BodyExample = ExampleBody,
                QueryParameters = [new("id", "The ID that the runbook gets if the document has none")],
            }
        );
    }

    private async Task ListRunbooksAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor, text, retired) = (query.Limit, query.Cursor, query.ReadText("text"), query.GetBoolean("retired"));
        var ids = query.GetValues("id", MaxIds).Select(id => RunbookIds.Normalize(id)).ToImmutableArray();
        var order = query.ReadText("order");
        if (order is not (null or "id" or "best")) query.Fail<string>("order", "must be id or best");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            if (order == "best")
            {
                var bestMatchQuery = new RunbookQuery { Limit = limit, Text = text, Retired = retired, Ids = ids, BestFirst = true };
                return new(await SearchAsync(context, bestMatchQuery), null);
            }

            // Fetch one extra item to find out whether there is a next page.
            var pageQuery = new RunbookQuery
            {
                After = PaginationHelper.DecodeCursor(cursor),
                Limit = limit + 1,
                Text = text,
                Retired = retired,
                Ids = ids
            };
            return PaginationHelper.CreatePage(await SearchAsync(context, pageQuery), r => r.RunbookId, limit, cursor);
        });
    }

    private async Task<ImmutableArray<RunbookSummary>> SearchAsync(HttpContext context, RunbookQuery query)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var map = await access.GetMapAsync(actor.Tenant);
        var unfiltered = map.Rules.IsEmpty ? query : query with { Limit = int.MaxValue };
        var found = await GetCatalogGrain(context).SearchRunbooksAsync(unfiltered);
        return [.. found.Where(runbook => map.CanRead(actor, runbook)).Take(query.Limit)];
    }

    private async Task<ApiResult<RunbookVersion>> GetRunbookAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var version = (int?)query.GetInteger("version", null, 1, int.MaxValue);
        if (!await query.ValidateOrWriteProblemAsync()) return ApiResult<RunbookVersion>.ProblemWritten;
        var document = await GetCatalogGrain(context).GetRunbookAsync(GetRunbookId(context), version);
        if (document is null) return NotFound;

        var retirement = await GetCatalogGrain(context).GetRetirementAsync(document.RunbookId);
        var uses = await RunbookDependencyVersions.LoadFromCatalogAsync(document, GetCatalogGrain(context));
        var warnings = await PlaybookWarningFinder.FindAsync(context, files, document);
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var scriptWarnings = await scripts.ListWarningsAsync(tenant, document, context.RequestAborted);
        context.Response.Headers.ETag = $"\"{document.Digest}\"";
        return new RunbookVersion
        {
            RunbookId = document.RunbookId,
            Version = document.Version,
            Digest = document.Digest,
            Retired = retirement,
            ContentType = document.ContentType,
            Source = document.Source,
            Runbook = document.CanonicalJson,
            Uses = uses,
            Warnings = [.. warnings],
            ScriptWarnings = scriptWarnings.Count == 0 ? default : [.. scriptWarnings],
            Origin = document.Origin,
            FollowsSource = document.Origin is { } origin ? sources.GetItems(tenant).ContainsKey(origin.Source) : null,
            CreatedAt = document.CreatedAt,
            CreatedBy = document.CreatedBy,
        };
    }

    private async Task<ApiResult<SavedRunbook>> PutRunbookSourceAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var folders = query.GetValues("folder", MaxFolders)
            .Select(f => (Path: f[..Math.Max(0, f.LastIndexOf(':'))], Digest: f[(f.LastIndexOf(':') + 1)..]))
            .ToLookup(f => f.Path, f => f.Digest, StringComparer.Ordinal);
        if (folders.Any(f => f.Key.Length == 0 || f.Count() > 1 || !InputFile.IsValidDigest(f.First())))
            query.Fail<string>("folder", "must have the format PATH:SHA256, with no duplicate paths");
        var (file, shouldReplace) = (query.ReadText("file"), query.GetBoolean("replace"));
        if (!await query.ValidateOrWriteProblemAsync() || await RequestBodyReader.ReadTextAsync(context, IsRunbookMediaType) is not { } text)
            return ApiResult<SavedRunbook>.ProblemWritten;
        var command = new PutRunbook(
            AuthenticatedCaller.GetActorWithIpAddress(context), GetRunbookId(context), text, GetNormalizedMediaType(context),
            ReadIfMatchHeader(context), RequestTrace.GetOrCreate(context).TraceId)
        {
            Folders = folders.ToImmutableSortedDictionary(f => f.Key, f => f.First(), StringComparer.Ordinal),
            NamingFile = file,
            ShouldReplace = shouldReplace && file is not null,
            IsCreateOnly = context.Request.Headers.IfNoneMatch == "*",
            IsTeamEdit = !AuthenticatedCaller.FromContext(context).Actor.HasRole(Roles.Admin),
            GrantedDigests = await GrantEditGuard.ListDigestsAsync(context, GetRunbookId(context)),
            MustKeepGrants = GrantEditGuard.MustKeepGrants(context),
        };
        var secrets = await _secretScanner.FindAsync(command.Actor.Tenant, text, command.Folders, context.RequestAborted);
        var reply = secrets.IsEmpty ? await GetCatalogGrain(context).SaveRunbookAsync(command) : new(null, false, false, secrets, null);
        if (reply.Problems.Length > 0)
        {
            await ProblemResponseWriter.WriteAsync(context, CreateValidationRefusal(reply.Problems), reply.Problems);
            return ApiResult<SavedRunbook>.ProblemWritten;
        }

        if (reply.Refusal is { } refusal) return refusal;
        return await DescribeSavedRunbookAsync(context, reply, text);
    }

    private async Task<ApiResult<SavedRunbook>> DescribeSavedRunbookAsync(HttpContext context, PutRunbookReply reply, string text)
    {
        var document = reply.Document!;
        var uses = await RunbookDependencyVersions.LoadFromCatalogAsync(document, GetCatalogGrain(context));
        context.Response.Headers.ETag = $"\"{document.Digest}\"";
        var warnings = await PlaybookWarningFinder.FindAsync(context, files, document);
        warnings.AddRange(await scripts.ListWarningsAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, document, context.RequestAborted));
        if (reply.ShellWarning is { } shellWarning) warnings.Add(shellWarning);
        var decisions = document.FollowsAuthor && !reply.Unchanged && RunbookLoader.LoadStored(document.CanonicalJson).Runbook is { } runbook
            ? AuthorDecisions.Describe(runbook)
            : [];
        if (reply.Created) context.Response.Headers.Location = $"/api/v1/runbooks/{document.RunbookId}";
        var saved = new SavedRunbook(
            document.RunbookId,
            document.Version,
            document.Digest,
            reply.Unchanged,
            uses,
            reply.UsedBy.IsDefault ? [] : reply.UsedBy,
            [.. FindWarnings(text, GetNormalizedMediaType(context)).Select(FormatProblem), .. warnings, .. decisions]);
        return new() { Body = saved, Status = reply.Created ? StatusCodes.Status201Created : StatusCodes.Status200OK };
    }

    /// <summary>Returns warnings about bash syntax and assumptions about Markdown. They do not make the runbook invalid.</summary>
    private static ImmutableArray<RunbookProblem> FindWarnings(string text, string mediaType) =>
    [
        .. RunbookLoader.FindBashSyntax(text, RunbookLoader.GetFormatForContentType(mediaType)),
        .. RunbookLoader.FindHiddenFailures(text, RunbookLoader.GetFormatForContentType(mediaType)),
        .. MarkdownPlanReviewer.FindWarnings(text),
    ];

    private async Task<ApiResult<RunbookValidation>> ValidateRunbookAsync(HttpContext context)
    {
        var text = await RequestBodyReader.ReadTextAsync(context, IsRunbookMediaType);
        if (text is null) return ApiResult<RunbookValidation>.ProblemWritten;
        var mediaType = GetNormalizedMediaType(context);
        var checkResult = await GetCatalogGrain(context).AnalyzeRunbookAsync(text, mediaType);
        var (problems, requirements) = checkResult;
        problems = problems.AddRange(RunbookSecretScanner.FindInText(text));
        if (string.IsNullOrEmpty(context.Request.Query["id"])
            && RunbookLoader.FindMissingId(text, RunbookLoader.GetFormatForContentType(mediaType)) is { } missingId)
            problems = problems.Insert(0, missingId);
        var warnings = problems.IsEmpty
            ? await WorkerCapabilityChecker.GetMissingCapabilityWarningsAsync(
                grains, AuthenticatedCaller.FromContext(context).Actor.Tenant, requirements)
            : [];
        var remarks = FindWarnings(text, mediaType);
        var lines = checkResult.Lines.IsDefault ? [] : checkResult.Lines;
        return new RunbookValidation(problems.IsEmpty, problems, [.. warnings, .. remarks.Select(FormatProblem)], remarks, lines);
    }

    private static Refusal CreateValidationRefusal(ImmutableArray<RunbookProblem> problems)
    {
        var detail = problems.Length == 1
            ? FormatProblem(problems[0])
            : $"The runbook has {problems.Length} problems. See the 'problems' field for details.";
        return Refusal.Create(ApiError.ValidationFailed, detail) with
        {
            Errors = problems.GroupBy(p => p.Path).ToImmutableSortedDictionary(g => g.Key, g => g.Select(p => p.Message).ToImmutableArray()),
        };
    }

    private static string FormatProblem(RunbookProblem problem)
    {
        var path = problem.Path.Length > 0 ? problem.Path + ": " : "";
        return string.Create(CultureInfo.InvariantCulture, $"line {problem.Line}, column {problem.Column}: {path}{problem.Message}");
    }

    private static bool IsRunbookMediaType(string mediaType) =>
        RequestBodyReader.IsJsonMediaType(mediaType)
        || mediaType.ToLowerInvariant() is "application/yaml" or "application/x-yaml" or "text/yaml" or "text/x-yaml" or MarkdownMediaType
        || mediaType.EndsWith("+yaml", StringComparison.OrdinalIgnoreCase);

    private static string GetNormalizedMediaType(HttpContext context)
    {
        var mediaType = context.Request.ContentType!.Split(';')[0].Trim();
        return RequestBodyReader.IsJsonMediaType(mediaType)
            ? "application/json"
            : mediaType.Equals(MarkdownMediaType, StringComparison.OrdinalIgnoreCase) ? MarkdownMediaType : "application/yaml";
    }

    private static string? ReadIfMatchHeader(HttpContext context)
    {
        var header = context.Request.Headers.IfMatch;
        return header.Count == 0 ? null : header.ToString().Trim().Trim('"');
    }

    private static string GetRunbookId(HttpContext context) => RunbookIds.Normalize(context.Request.RouteValues["id"] as string) ?? "";

    private IRunbookCatalog GetCatalogGrain(HttpContext context) =>
        grains.GetGrain<IRunbookCatalog>(AuthenticatedCaller.FromContext(context).Actor.Tenant.Value);
}
