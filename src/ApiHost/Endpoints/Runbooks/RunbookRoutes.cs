using Cavra.Actors.ApiHost.Endpoints.Workers;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The endpoints that list, get, save and validate runbooks.</summary>
internal sealed class RunbookRoutes(IGrainFactory grains, ISourceDirectory sources)
{
    private const int MostIds = 200;
    private const int MostFolders = 8;
    private const string PageType = "text/markdown";
    private const string Example = "runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - name: Hello\n    command: [\"/bin/echo\", \"hello\"]\n";
    private static readonly ImmutableArray<string> BodyTypes = ["application/yaml", "application/json", PageType];

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/runbooks").RequireAuthorization(AccessPolicies.Read);
        group.Get("", List, new RouteDoc("List the latest version of each runbook, sorted by ID")
        {
            Answer = typeof(Page<RunbookSummary>),
            Query =
            [
                new("text", "Search titles, IDs, owners and target host names for these words"),
                new("order", "Sort order. 'best' returns a single page with the best matches first", Schema: Field.OneOf("id, best")),
                new("retired", "Set to true to list archived runbooks", Schema: Field.Boolean),
                new("id", $"Return only the runbooks with these IDs, even if they are archived (at most {MostIds} IDs)", Schema: Field.Strings),
                .. Field.Page,
            ],
        });
        new RunbookLifeRoutes(grains).Map(group);
        group.Get(
            "/{id}",
            Get,
            new RouteDoc("Get a runbook version (default: the latest)")
            {
                Query = [new("version", "1, 2, ...", Schema: Field.Integer)],
                AnswerExample =
                    """{"runbook_id":"rb-example","version":1,"digest":"...","content_type":"application/yaml","source":"...","runbook":{},"uses":[{"runbook_id":"rb-restart","version":2,"newest_version":3,"through":[]}]}""",
                Codes = [ApiError.RunbookNotFound],
            }
        );
        group
            .Put(
                "/{id}",
                Put,
                new RouteDoc("Save a runbook. A new version is created only if the content has changed")
                {
                    Body = BodyDoc.Foreign,
                    BodyTypes = BodyTypes,
                    BodyExample = Example,
                    AnswerExample = """{"runbook_id":"rb-example","version":2,"digest":"...","unchanged":false,"uses":[],"used_by":["runbook rb-deploy"],"warnings":[]}""",
                    Query =
                    [
                        new("folder",
                            "PATH:SHA256 of a folder archive uploaded with POST /api/v1/input-files. Repeat for each folder that the steps use",
                            Schema: Field.Strings),
                    ],
                    Codes = [ApiError.VersionConflict, ApiError.FolderMissing],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group.Post(
            "/validate",
            Validate,
            new RouteDoc("Validate a runbook and return problems with their line and column")
            {
                Body = BodyDoc.Foreign,
                BodyTypes = BodyTypes,
                BodyExample = Example,
                AnswerExample = """{"valid":false,"problems":[{"line":3,"column":1,"path":"steps","message":"is required"}],"warnings":[],"remarks":[],"lines":[]}""",
            }
        );
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (limit, cursor, text, retired) = (query.Limit, query.Cursor, query.Text("text"), query.Flag("retired"));
        var ids = query.Texts("id", MostIds);
        var order = query.Text("order");
        if (order is not (null or "id" or "best")) query.Fail<string>("order", "must be id or best");
        if (!await query.IsGood()) return;
        await Paging.Answer(context, async () =>
        {
            if (order == "best")
            {
                var best = new RunbookQuery { Limit = limit, Text = text, Retired = retired, Ids = ids, BestFirst = true };
                return new(await Catalog(context).OnThisRelease(c => c.Find(best)), null);
            }

            // Fetch one extra item to find out whether there is a next page.
            var found = new RunbookQuery { After = Paging.After(cursor), Limit = limit + 1, Text = text, Retired = retired, Ids = ids };
            return Paging.Cut(await Catalog(context).OnThisRelease(c => c.Find(found)), r => r.RunbookId, limit, cursor);
        });
    }

    private async Task Get(HttpContext context)
    {
        var query = new Query(context);
        var version = (int?)query.Number("version", null, 1, int.MaxValue);
        if (!await query.IsGood()) return;
        var document = await Catalog(context).Get(Id(context), version);
        if (document is null)
        {
            await ProblemAnswer.Write(context, ApiError.RunbookNotFound, "The runbook or version was not found.");
            return;
        }

        var retired = await Catalog(context).OnThisRelease(c => c.Retirement(document.RunbookId));
        var uses = await UsedVersions.Of(document, Catalog(context));
        context.Response.Headers.ETag = $"\"{document.Digest}\"";
        await Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("runbook_id", document.RunbookId);
            json.WriteNumber("version", document.Version);
            json.WriteString("digest", document.Digest);
            json.WritePropertyName("retired");
            JsonSerializer.Serialize(json, retired, Wire<RunbookRetirement?>.Info);
            json.WriteString("content_type", document.ContentType);
            json.WriteString("source", document.Source);
            json.WritePropertyName("runbook");
            json.WriteRawValue(document.CanonicalJson, skipInputValidation: true);
            uses.Write(json);
            if (document.Origin is { } origin)
            {
                json.WritePropertyName("origin");
                JsonSerializer.Serialize(json, origin, Wire<RunbookOrigin>.Info);
                json.WriteBoolean("follows_source", sources.Of(Caller.Of(context).Actor.Tenant).ContainsKey(origin.Source));
            }

            json.WritePropertyName("created_at");
            JsonSerializer.Serialize(json, document.CreatedAt, Wire<DateTimeOffset>.Info);
            json.WriteString("created_by", document.CreatedBy);
            json.WriteEndObject();
        });
    }

    private async Task Put(HttpContext context)
    {
        var query = new Query(context);
        var folders = query.Texts("folder", MostFolders).Select(f => (Path: f[..Math.Max(0, f.LastIndexOf(':'))], Digest: f[(f.LastIndexOf(':') + 1)..]))
            .ToLookup(f => f.Path, f => f.Digest, StringComparer.Ordinal);
        if (folders.Any(f => f.Key.Length == 0 || f.Count() > 1 || !InputFile.IsDigest(f.First())))
            query.Fail<string>("folder", "must have the format PATH:SHA256, with no duplicate paths");
        if (!await query.IsGood() || await RequestBody.Text(context, IsRunbook) is not { } text)
            return;
        var command = new PutRunbook(
            Caller.ActorOf(context), Id(context), text, MediaType(context), IfMatch(context), RequestTrace.Of(context).TraceId)
        {
            Folders = folders.ToImmutableSortedDictionary(f => f.Key, f => f.First(), StringComparer.Ordinal),
        };
        var reply = await Catalog(context).Put(command);
        if (reply.Problems.Length > 0)
        {
            await ProblemAnswer.Write(context, Invalid(reply.Problems), reply.Problems);
            return;
        }

        if (reply.Refusal is { } refusal)
        {
            await ProblemAnswer.Write(context, refusal);
            return;
        }

        var document = reply.Document!;
        var uses = await UsedVersions.Of(document, Catalog(context));
        context.Response.Headers.ETag = $"\"{document.Digest}\"";
        if (reply.Created) context.Response.Headers.Location = $"/api/v1/runbooks/{document.RunbookId}";
        await Answer.Json(context, reply.Created ? StatusCodes.Status201Created : StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("runbook_id", document.RunbookId);
            json.WriteNumber("version", document.Version);
            json.WriteString("digest", document.Digest);
            json.WriteBoolean("unchanged", reply.Unchanged);
            uses.Write(json);
            json.WriteStartArray("used_by");
            foreach (var user in reply.UsedBy.IsDefault ? [] : reply.UsedBy) json.WriteStringValue(user);
            json.WriteEndArray();
            WriteWarnings(json, Remarks(text, MediaType(context)).Select(Sentence));
            json.WriteEndObject();
        });
    }

    /// <summary>Returns warnings about how the runbook handles secrets. These warnings do not make the runbook invalid.</summary>
    private static ImmutableArray<RunbookProblem> Remarks(string text, string type) =>
    [
        .. WrittenSecret.Find(text).Take(FileProblem.Most).Select(s => new RunbookProblem(s.Line, s.Column, "", s.Message)),
        .. RunbookLoader.SecretInputsOf(text, RunbookLoader.FormatOf(type)),
    ];

    private static void WriteWarnings(Utf8JsonWriter json, IEnumerable<string> warnings)
    {
        json.WriteStartArray("warnings");
        foreach (var warning in warnings) json.WriteStringValue(warning);
        json.WriteEndArray();
    }

    private async Task Validate(HttpContext context)
    {
        var text = await RequestBody.Text(context, IsRunbook);
        if (text is null) return;
        var type = MediaType(context);
        var checkedText = await Catalog(context).OnThisRelease(c => c.Check(text, type));
        var (problems, needs) = checkedText;
        var warnings = problems.IsEmpty ? await WorkerOffers.Lacking(grains, Caller.Of(context).Actor.Tenant, needs) : [];
        await Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteBoolean("valid", problems.Length == 0);
            json.WritePropertyName("problems");
            JsonSerializer.Serialize(json, problems, Wire<ImmutableArray<RunbookProblem>>.Info);
            var remarks = Remarks(text, type);
            WriteWarnings(json, [.. warnings, .. remarks.Select(Sentence)]);
            json.WritePropertyName("remarks");
            JsonSerializer.Serialize(json, remarks, Wire<ImmutableArray<RunbookProblem>>.Info);
            // The source line of each step, in step order. The editor uses these to navigate between the plan and the source.
            json.WriteStartArray("lines");
            foreach (var line in checkedText.Lines.IsDefault ? [] : checkedText.Lines) json.WriteNumberValue(line);
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    private static Refusal Invalid(ImmutableArray<RunbookProblem> problems)
    {
        var detail = problems.Length == 1
            ? Sentence(problems[0])
            : $"The runbook has {problems.Length} problems. See the 'problems' field for details.";
        return Refusal.Of(ApiError.ValidationFailed, detail) with
        {
            Errors = problems.GroupBy(p => p.Path).ToImmutableSortedDictionary(g => g.Key, g => g.Select(p => p.Message).ToImmutableArray()),
        };
    }

    private static string Sentence(RunbookProblem problem)
    {
        var path = problem.Path.Length > 0 ? problem.Path + ": " : "";
        return string.Create(CultureInfo.InvariantCulture, $"line {problem.Line}, column {problem.Column}: {path}{problem.Message}");
    }

    private static bool IsRunbook(string type) =>
        RequestBody.IsJson(type)
        || type.ToLowerInvariant() is "application/yaml" or "application/x-yaml" or "text/yaml" or "text/x-yaml" or PageType
        || type.EndsWith("+yaml", StringComparison.OrdinalIgnoreCase);

    private static string MediaType(HttpContext context)
    {
        var type = context.Request.ContentType!.Split(';')[0].Trim();
        return RequestBody.IsJson(type) ? "application/json" : type.Equals(PageType, StringComparison.OrdinalIgnoreCase) ? PageType : "application/yaml";
    }

    private static string? IfMatch(HttpContext context)
    {
        var header = context.Request.Headers.IfMatch;
        return header.Count == 0 ? null : header.ToString().Trim().Trim('"');
    }

    private static string Id(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    private IRunbookCatalog Catalog(HttpContext context) => grains.GetGrain<IRunbookCatalog>(Caller.Of(context).Actor.Tenant.Value);
}
