using System.Buffers;
using System.IO.Compression;
using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Tests;

/// <summary>
/// A temporary Cavra instance with a signing key and an anchor file. Builds bundles and archives in the same format as the API server.
/// </summary>
internal sealed class EvidenceFixture : IDisposable
{
    public static readonly DateTimeOffset T0 = new(2026, 3, 1, 3, 0, 0, TimeSpan.Zero);
    public static readonly TenantId Tenant = new("demo");
    public static readonly SessionId Session = new(7);

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-evidence-").FullName;

    public EvidenceFixture()
    {
        Data = DataDirectory.FromConfiguredPath("data", _folder);
        Key = LocalEvidenceKey.Create();
        Data.EnsureCreated();
        PrivateFile.WriteAtomically(Data.EvidencePublicKeysFile, Key.PublicKey.Pem);
        Anchors = AnchorFile.Open(Data);
    }

    public DataDirectory Data { get; }

    public LocalEvidenceKey Key { get; }

    public AnchorFile Anchors { get; private set; }

    public string AnchorPath => Anchors.FilePath;

    /// <summary>The content of <c>policy.json</c> in the bundles.</summary>
    public string Policy { get; init; } = """{"plan":{}}""";

    /// <summary>The content of <c>credentials.json</c> in the bundles.</summary>
    public ImmutableArray<CredentialLease> Leases { get; set; } = [];

    /// <summary>The period that the archives cover.</summary>
    public (DateTimeOffset Since, DateTimeOffset Until) Period { get; init; } = (T0.AddDays(-30), T0);

    /// <summary>Creates a revoked Vault lease for step 1.</summary>
    public static CredentialLease CreateLease(string credential) => new()
    {
        LeaseId = "asg-7-1/1/1/" + credential,
        CredentialId = credential,
        CredentialVersion = 1,
        Source = CredentialSource.VaultKv,
        SessionId = Session,
        StepNumber = 1,
        Attempt = 1,
        IsRollback = false,
        AssignmentId = new("asg-7-1"),
        WorkerId = new("w1"),
        State = LeaseState.Revoked,
        TtlS = 300,
        GrantedAt = T0,
        ExpiresAt = T0.AddMinutes(5),
    };

    /// <summary>Creates the default session history: a start, stdout and stderr output from two steps, and a completion.</summary>
    public static ImmutableArray<StoredEvent> CreateHistory(int count = 12, string outputText = "hello", SessionId? session = null)
    {
        var events = ImmutableArray.CreateBuilder<StoredEvent>(count);
        var hash = EventChain.ComputeGenesisHash(Tenant, session ?? Session);
        for (var n = 1; n <= count; n++)
        {
            var stored = EventChain.WithChainHash(
                hash,
                new StoredEvent
                {
                    SessionId = session ?? Session,
                    EventId = n,
                    EventType =
                        n is > 2 and < 9 ? EventTypes.StepOutput
                        : n == count ? EventTypes.SessionCompleted
                        : EventTypes.SessionQueued,
                    StepNumber = n is > 2 and < 9 ? 1 + (n / 6) : null,
                    Payload = n is > 2 and < 9
                        ? $$"""{"stream_seq":{{n}},"chunk_type":"{{(n % 2 == 0 ? "stderr" : "stdout")}}","data":"{{outputText}} {{n}} größer\n"}"""
                        : $$"""{"n": {{n}}}""",
                    Actor = "worker:w1",
                    WorkerId = n == 1 ? null : "w1",
                    TraceId = null,
                    CreatedAt = T0.AddMilliseconds(n),
                    Hash = [],
                }
            );
            events.Add(stored);
            hash = stored.Hash;
        }

        return events.MoveToImmutable();
    }

    /// <summary>Creates a hash-chained session history from each event's type, step and payload.</summary>
    public static ImmutableArray<StoredEvent> CreateEventChain(long session, params IEnumerable<(string Type, int? Step, string Payload)> events)
    {
        var (chain, hash) = (ImmutableArray.CreateBuilder<StoredEvent>(), EventChain.ComputeGenesisHash(Tenant, new(session)));
        foreach (var (type, step, payload) in events)
        {
            chain.Add(EventChain.WithChainHash(hash, new StoredEvent
            {
                SessionId = new(session),
                EventId = chain.Count + 1,
                EventType = type,
                StepNumber = step,
                Payload = payload,
                Actor = "system",
                CreatedAt = T0.AddMilliseconds(chain.Count),
                Hash = [],
            }));
            hash = chain[^1].Hash;
        }

        return chain.ToImmutable();
    }

    public static AnchoredHead GetChainHead(ImmutableArray<StoredEvent> events) => new(events[^1].SessionId, events[^1].EventId, events[^1].Hash);

    public Task<ImmutableArray<AnchorLine>> AppendAnchorsAsync(IReadOnlyList<ImmutableArray<AnchoredHead>> batches, DateTimeOffset timestamp) =>
        Anchors.AppendAsync(Key, batches, timestamp, CancellationToken.None);

    /// <summary>Creates a signed bundle of the events. Anchors the chain head first, unless <paramref name="existingAnchor"/> is given.</summary>
    public async Task<byte[]> CreateBundleAsync(
        ImmutableArray<StoredEvent>? history = null,
        LocalEvidenceKey? key = null,
        string? keyId = null,
        AnchorLine? existingAnchor = null
    )
    {
        var events = history ?? CreateHistory();
        var anchor = existingAnchor ?? (await AppendAnchorsAsync([[GetChainHead(events)]], T0.AddMinutes(1)))[0];
        using var output = new MemoryStream();
        await using (var bundle = await SignedZipWriter.CreateAsync(output, T0, default))
        {
            await bundle.AddMemberAsync(
                EvidenceMemberNames.Session,
                ToUtf8($$"""{"session_id":{{events[0].SessionId}},"tenant_id":"demo","last_event_seq":{{events.Length}},"state":"completed"}"""),
                default
            );
            await bundle.AddMemberAsync(EvidenceMemberNames.Events, SerializeEvents(events), default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Approvals, ToUtf8("[]"), default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Credentials, JsonSerializer.SerializeToUtf8Bytes(Leases, WireJson.Options), default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Policy, ToUtf8(Policy), default);
            foreach (var (member, bytes) in CollectStepOutputs(events)) await bundle.AddMemberAsync(member, bytes, default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Anchor, new AnchorMember("anchor.log", anchor.Text).ToBytes(), default);
            await bundle.WriteSignedManifestAsync(
                members => new Manifest
                {
                    Format = Manifest.CurrentFormat,
                    SessionId = events[0].SessionId.Value,
                    TenantId = "demo",
                    CreatedAt = T0,
                    CreatedBy = "audrey",
                    State = "completed",
                    Ended = true,
                    Kid = keyId ?? (key ?? Key).KeyId,
                    Head = new(events.Length, Convert.ToHexStringLower(events[^1].Hash.AsSpan())),
                    Anchor = new("anchor.log", anchor.Number),
                    Members = members,
                }.ToBytes(),
                key ?? Key,
                default);
        }

        return output.ToArray();
    }

    /// <summary>Creates a signed archive with one default bundle per session ID.</summary>
    public Task<byte[]> CreateArchiveAsync(params long[] sessions) =>
        CreateArchiveAsync([.. sessions.Select(s => CreateHistory(session: new(s)))], "[]");

    /// <summary>Creates a signed archive with one bundle per event history.</summary>
    public async Task<byte[]> CreateArchiveAsync(
        IReadOnlyList<ImmutableArray<StoredEvent>> histories, string breakGlasses, string? policyChanges = null)
    {
        var sessions = histories.Select(r => r[0].SessionId.Value).ToList();
        using var output = new MemoryStream();
        await using (var archive = await SignedZipWriter.CreateAsync(output, T0, default, isPrecompressed: true))
        {
            foreach (var history in histories)
                await archive.AddMemberAsync(
                    EvidenceMemberNames.GetBundleName(history[0].SessionId.Value), await CreateBundleAsync(history), default);
            await archive.AddMemberAsync(EvidenceMemberNames.BreakGlasses, ToUtf8(breakGlasses), default);
            if (policyChanges is not null) await archive.AddMemberAsync(EvidenceMemberNames.PolicyChangeList, ToUtf8(policyChanges), default);
            await archive.AddMemberAsync(EvidenceMemberNames.SessionList, ToUtf8("session,requested_by\r\n7,otto\r\n"), default);
            await archive.WriteSignedManifestAsync(
                members => new ArchiveManifest
                {
                    Format = ArchiveManifest.CurrentFormat,
                    TenantId = "demo",
                    CreatedAt = T0,
                    CreatedBy = "audrey",
                    Kid = Key.KeyId,
                    Since = Period.Since,
                    Until = Period.Until,
                    Runs = [.. sessions.Select(s => new ArchivedRun(s, EvidenceMemberNames.GetBundleName(s)))],
                    Members = members,
                }.ToBytes(),
                Key,
                default);
        }

        return output.ToArray();
    }

    public EvidenceVerificationResult VerifyEvidence(byte[] bundle, params string[] anchors) =>
        EvidenceVerifier.Verify(new MemoryStream(bundle), [Key.PublicKey], anchors);

    /// <summary>Reads the lines of the anchor file while the writer still has it open.</summary>
    public List<string> ReadAnchorLines() => [.. File.ReadAllLines(AnchorPath)];

    /// <summary>Closes and reopens the anchor file, as a restarted process would.</summary>
    public void ReopenAnchorFile()
    {
        Anchors.Dispose();
        Anchors = AnchorFile.Open(Data);
    }

    public static byte[] ToUtf8(string text) => Encoding.UTF8.GetBytes(text);

    public static byte[] SerializeEvents(IEnumerable<StoredEvent> events)
    {
        var buffer = new ArrayBufferWriter<byte>();
        foreach (var stored in events) EventLineSerializer.WriteLine(buffer, stored, Tenant, "dev", "dev-flex");
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Extracts the members of a bundle, keyed by name.</summary>
    public static Dictionary<string, byte[]> ExtractMembers(byte[] bundle)
    {
        using var zip = new ZipArchive(new MemoryStream(bundle));
        return zip.Entries.ToDictionary(e => e.FullName, e =>
        {
            using var content = e.Open();
            using var bytes = new MemoryStream();
            content.CopyTo(bytes);
            return bytes.ToArray();
        });
    }

    /// <summary>Packs the members into a plain zip file, as a third-party tool would.</summary>
    public static byte[] CreateZip(IEnumerable<KeyValuePair<string, byte[]>> members, CompressionLevel level = CompressionLevel.SmallestSize)
    {
        using var output = new MemoryStream();
        using (var zip = new ZipArchive(output, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (var (name, bytes) in members)
            {
                using var content = zip.CreateEntry(name, level).Open();
                content.Write(bytes);
            }
        }

        return output.ToArray();
    }

    public void Dispose()
    {
        Anchors.Dispose();
        Key.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static SortedDictionary<string, byte[]> CollectStepOutputs(IEnumerable<StoredEvent> events)
    {
        var outputs = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var stored in events.Where(e => e.EventType == EventTypes.StepOutput))
        {
            using var payload = System.Text.Json.JsonDocument.Parse(stored.Payload);
            var name = EvidenceMemberNames.GetOutputName(stored.StepNumber!.Value, payload.RootElement.GetProperty("chunk_type").GetString()!);
            outputs[name] = [.. outputs.GetValueOrDefault(name) ?? [], .. ToUtf8(payload.RootElement.GetProperty("data").GetString()!)];
        }

        return outputs;
    }
}
