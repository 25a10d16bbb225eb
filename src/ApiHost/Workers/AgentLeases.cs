using Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Endpoints on the worker port for credentials. <c>POST .../credentials</c> issues leases, <c>POST .../credentials/notes</c> records their
/// status updates, and <c>POST .../certificates</c> signs SSH certificates for a login to a host.
/// </summary>
internal sealed class AgentLeases(CredentialLeases leases, LoginCertifier certifier)
{
    private static readonly byte[] Taken = """{"accepted":true}"""u8.ToArray();
    private const int MaxId = WorkerRequests.MaxId;
    private const int MaxNotes = WorkerRequests.MaxItems;
    private const int NonceLength = WorkerRequests.NonceLength;
    private const int MaxNumber = WorkerRequests.MaxNumber;
    private static readonly ListShape NoteShape = new(
        "Status updates for leases: fetching, leased, renewed, revoked, revocation_asked, failed or unproven", new AnyShape(""), 0, MaxNotes);

    /// <summary>
    /// Returns the credentials for a step attempt, including their secret values. This is the only place where a secret value leaves the
    /// server.
    /// </summary>
    public async Task Lease(HttpContext context)
    {
        if (await Own(context) is not { } identity) return;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var run = Run(body);
        if (!await body.IsGood(context)) return;
        var (granted, refusal) = await leases.Lease(identity.Worker, run, RequestTrace.Of(context).TraceId);
        if (granted is null)
        {
            await ProblemAnswer.Write(context, refusal!);
            return;
        }

        using (granted)
        using (var answer = LeaseAnswer.Write(granted))
        {
            context.Response.Headers.CacheControl = "no-store";
            await Answer.Bytes(context, StatusCodes.Status200OK, "application/json", answer.Written);
        }
    }

    /// <summary>Records lease status updates. The response is the same whether or not a lease was still open, so retries are safe.</summary>
    public async Task Note(HttpContext context)
    {
        if (await Own(context) is not { } identity) return;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (run, notes) = News(body);
        if (!await body.IsGood(context)) return;
        await leases.Note(identity.Worker, run, notes);
        await Answer.Bytes(context, StatusCodes.Status200OK, "application/json", Taken);
    }

    /// <summary>Reads the request body that identifies the SSH login to certify.</summary>
    public static CertificateRequest Login(JsonBody body) => new(
        Run(body),
        body.Text("host", "The host that the command runs on", InventoryHost.MaxName, required: true) ?? "",
        body.Text("login", "The host to log in to: the target host or one of its jump hosts", InventoryHost.MaxName, required: true) ?? "",
        body.Text("nonce", "A random value of 32 hex digits, used in the markers that delimit the script's output", NonceLength, required: true)
            ?? "",
        body.Text("public_key", "The worker's public key for this login: ecdsa-sha2-nistp256 BASE64", MaxId, required: true) ?? "",
        (body.Flag("keeps", "Whether the SSH session collects the step's artifacts instead of running its command"), body.Flag("previews",
            "Whether the SSH session runs the step's preview instead of its command")) switch
        {
            (true, _) => CertifiedCall.Files,
            (_, true) => CertifiedCall.Preview,
            _ => CertifiedCall.Step,
        });

    /// <summary>Returns the SSH certificates for one login of a step attempt.</summary>
    public async Task Certify(HttpContext context)
    {
        if (await Own(context) is not { } identity) return;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var request = Login(body);
        // Validate the nonce strictly, because it is embedded in a script that runs on the host.
        if (!WorkerRequests.IsNonce(request.Nonce))
            body.Fail("nonce", $"must be {NonceLength} hex digits");
        if (!SshAuthority.Takes(request.PublicKey)) body.Fail("public_key", "must be a key of type ecdsa-sha2-nistp256");
        if (!await body.IsGood(context)) return;
        var (lines, refusal) = await certifier.Certify(identity.Worker, request);
        if (refusal is null) await Answer.Json(context, StatusCodes.Status200OK, new CertificatesAnswer(lines));
        else await ProblemAnswer.Write(context, refusal);
    }

    private static async ValueTask<AgentIdentity?> Own(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        return await identity.IsOwn(context, context.Request.RouteValues["worker_id"] as string) ? identity : null;
    }

    /// <summary>Reads the fields that identify the step attempt that credentials are leased for.</summary>
    public static CredentialRun Run(JsonBody body) => new()
    {
        SessionId = new SessionId(body.Session("session_id") ?? 0),
        AssignmentId = new AssignmentId(body.Name("assignment_id", "The assignment ID", MaxId, required: true) ?? "-"),
        StepNumber = body.Integer("step_number", "The step number", 1, MaxNumber, required: true) ?? 1,
        Attempt = body.Integer("attempt", "The attempt number", 1, MaxNumber, required: true) ?? 1,
        IsRollback = body.Flag("is_rollback", "True for rollbacks") ?? false,
    };

    /// <summary>Reads a step attempt and the status updates for its leases.</summary>
    public static (CredentialRun Run, ImmutableArray<LeaseNote> Notes) News(JsonBody body) => (Run(body), Notes(body));

    private static ImmutableArray<LeaseNote> Notes(JsonBody body)
    {
        if (body.Element("notes", NoteShape, required: true) is not { } given) return [];
        var notes = ImmutableArray.CreateBuilder<LeaseNote>();
        foreach (var item in given.EnumerateArray().Take(MaxNotes + 1))
        {
            if (notes.Count < MaxNotes && Read(item) is { } note)
                notes.Add(note);
            else
                body.Fail(
                    "notes",
                    $"must have at most {MaxNotes} items, each {{lease_id, news, ttl_s, vault_cluster, vault_lease_id, vault_accessor, "
                        + $"vault_request_id, fetch_ms, detail}}, and ttl_s must not exceed {CredentialLeases.LongestSeconds}"
                );
        }

        return notes.ToImmutable();
    }

    private static LeaseNote? Read(JsonElement item)
    {
        LeaseNote? note;
        try
        {
            note = item.Deserialize(Wire<LeaseNote>.Info);
        }
        catch (JsonException)
        {
            return null;
        }

        return WorkerRequests.IsValidNote(note) ? note : null;
    }
}
