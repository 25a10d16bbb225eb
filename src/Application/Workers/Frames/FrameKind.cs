using System.Collections.Frozen;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>
/// Describes a kind of frame: its direction and constraints. The schemas, the validation and docs/reference/agent-protocol.md are generated
/// from this table. Frames are high-volume, so they are validated after deserialization instead of as JSON like request bodies.
/// </summary>
/// <param name="Type">The record type that the frame is deserialized into.</param>
/// <param name="GoesUp">Whether workers send it to the orchestrator.</param>
/// <param name="GoesDown">Whether the orchestrator sends it to workers.</param>
/// <param name="Bounds">The constraints on its members.</param>
public sealed record FrameKind(Type Type, bool GoesUp, bool GoesDown, IBounds Bounds)
{
    /// <summary>The maximum size of the text in an output frame, in bytes.</summary>
    public const int MaxData = 32 * 1024;

    private const int MaxId = 255;
    private const int MaxText = 4 * 1024;
    private const int MaxTail = 64 * 1024;
    private const int MaxNumber = 10_000;
    private const int MaxChecks = 64;
    private const int MaxRules = 512;
    private const int MaxHosts = 1000;

    /// <summary>All frame kinds, in the order in which they occur in a session.</summary>
    public static readonly ImmutableArray<FrameKind> All =
    [
        Down(Session<AssignFrame>()),
        Up(Session<AssignmentAckFrame>().Text("reason", f => f.Reason, 0, MaxText)),
        Up(Session<PreflightFrame>().List("checks", f => f.Checks, MaxChecks, Check())),
        Down(Session<CommandFrame>()),
        Up(Numbered<StepStartedFrame>(f => f.StepNumber, f => f.Attempt)),
        Up(Output()),
        Down(Frame<OutputAckFrame>()),
        Up(Result()),
        Down(Session<CancelFrame>()),
        Up(Frame<AckFrame>()) with { GoesDown = true },
    ];

    private static readonly FrozenDictionary<Type, FrameKind> ByType = All.ToFrozenDictionary(k => k.Type);

    /// <summary>The value of the frame's <c>type</c> field on the wire.</summary>
    public string Name { get; } =
        (string)FrameJson.TypeInfo.PolymorphismOptions!.DerivedTypes.Single(d => d.DerivedType == Type).TypeDiscriminator!;

    public static FrameKind Of(AgentFrame frame) => ByType[frame.GetType()];

    private static FrameKind Up<T>(Bounds<T> bounds)
        where T : AgentFrame => new(typeof(T), GoesUp: true, GoesDown: false, bounds);

    private static FrameKind Down<T>(Bounds<T> bounds)
        where T : AgentFrame => new(typeof(T), GoesUp: false, GoesDown: true, bounds);

    private static Bounds<T> Frame<T>()
        where T : AgentFrame => new Bounds<T>()
        .Text("message_id", f => f.MessageId, 0, MaxId)
        .Text("idempotency_key", f => f.IdempotencyKey, 0, MaxId)
        .Text("traceparent", f => f.Traceparent, 0, MaxId);

    private static Bounds<T> Session<T>()
        where T : SessionFrame => Frame<T>()
        .Number("session_id", f => f.SessionId.Value, 1)
        .Text("assignment_id", f => f.AssignmentId.Value, 1, MaxId, isRequired: true)
        .Text("session_idempotency_key", f => f.SessionIdempotencyKey, 0, MaxId);

    private static Bounds<T> Numbered<T>(Func<T, long> step, Func<T, long> attempt)
        where T : SessionFrame => Session<T>().Number("step_number", step, 1, MaxNumber).Number("attempt", attempt, 1, MaxNumber);

    private static Bounds<PreflightCheck> Check() => new Bounds<PreflightCheck>()
        .Text("name", c => c.Name, 1, MaxId, isRequired: true)
        .Text("detail", c => c.Detail, 0, MaxText);

    private static Bounds<StepOutputFrame> Output() => Numbered<StepOutputFrame>(f => f.StepNumber, f => f.Attempt)
        .Number("stream_seq", f => f.StreamSeq, 1)
        .OneOf("chunk_type", f => f.ChunkType, "stdout", "stderr", "status", "hosts")
        .Bytes("data", f => f.Data, MaxData)
        .Text("host", f => f.Host, 1, MaxId)
        .List("hosts", f => f.Hosts, MaxHosts, Host())
        .OnlyWith("hosts", f => !f.Hosts.IsDefaultOrEmpty, "chunk_type", f => f.ChunkType == "hosts", "hosts");

    private static Bounds<HostProgress> Host() => new Bounds<HostProgress>()
        .PlainText("host", h => h.Host, 1, MaxId, isRequired: true)
        .PlainText("detail", h => h.Detail, 0, MaxText)
        .List("outputs", h => h.Outputs, HostData.MaxOutputs, Found(HostData.MaxLength))
        .List("kept_files", h => h.KeptFiles, KeptFile.MaxFiles, Kept());

    private static Bounds<KeptFile> Kept() => new Bounds<KeptFile>()
        .PlainText("name", f => f.Name is { } name && KeptFile.IsName(name) ? name : null, 1, KeptFile.MaxName, isRequired: true)
        .Number("size", f => f.Size, 0, isRequired: true)
        .PlainText("sha256", f => f.Sha256 is { } digest && InputFile.IsDigest(digest) ? digest : null, 64, 64, isRequired: true);

    private static Bounds<NamedValue> Found(int longest) => new Bounds<NamedValue>()
        .PlainText("name", v => v.Name, 1, MaxId, isRequired: true)
        .PlainText("value", v => v.Value, 0, longest, isRequired: true);

    private static Bounds<RedactionHit> Hit() => new Bounds<RedactionHit>()
        .Text("rule", r => r.Rule, 1, MaxId, isRequired: true)
        .Number("count", r => r.Count, 1, isRequired: true);

    private static Bounds<StepResultFrame> Result() => Numbered<StepResultFrame>(f => f.StepNumber, f => f.Attempt)
        .Except("status", f => f.Status == StepOutcome.NotRun, "not_run")
        .Text("stdout", f => f.Stdout, 0, MaxTail)
        .Text("stderr", f => f.Stderr, 0, MaxTail)
        .Number("execution_ms", f => f.ExecutionMs, 0)
        .Text("sandbox_profile", f => f.SandboxProfile, 0, MaxId)
        .Texts("credential_ids", f => f.CredentialIds, MaxChecks, MaxId)
        .Text("detail", f => f.Detail, 0, MaxText)
        .Number("last_stream_seq", f => f.LastStreamSeq, 0)
        .List("redactions", f => f.Redactions ?? [], MaxRules, Hit())
        .List("outputs", f => f.Outputs, MaxChecks, Found(MaxTail))
        .List("hosts", f => f.Hosts, MaxHosts, Host())
        .List("kept_files", f => f.KeptFiles, KeptFile.MaxFiles, Kept());
}
