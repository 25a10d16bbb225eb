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
internal sealed class Given : IDisposable
{
    public static readonly DateTimeOffset T0 = new(2026, 3, 1, 3, 0, 0, TimeSpan.Zero);
    public static readonly TenantId Tenant = new("demo");
    public static readonly SessionId Session = new(7);

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-evidence-").FullName;

    public Given()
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
    public static CredentialLease Lease(string credential) => new()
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
    public static ImmutableArray<StoredEvent> History(int count = 12, string words = "hello", SessionId? session = null)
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
                        ? $$"""{"stream_seq":{{n}},"chunk_type":"{{(n % 2 == 0 ? "stderr" : "stdout")}}","data":"{{words}} {{n}} größer\n"}"""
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
    public static ImmutableArray<StoredEvent> Run(long session, params IEnumerable<(string Type, int? Step, string Payload)> events)
    {
        var (run, hash) = (ImmutableArray.CreateBuilder<StoredEvent>(), EventChain.ComputeGenesisHash(Tenant, new(session)));
        foreach (var (type, step, payload) in events)
        {
            run.Add(EventChain.WithChainHash(hash, new StoredEvent
            {
                SessionId = new(session),
                EventId = run.Count + 1,
                EventType = type,
                StepNumber = step,
                Payload = payload,
                Actor = "system",
                CreatedAt = T0.AddMilliseconds(run.Count),
                Hash = [],
            }));
            hash = run[^1].Hash;
        }

        return run.ToImmutable();
    }

    public static AnchoredHead Head(ImmutableArray<StoredEvent> events) => new(events[^1].SessionId, events[^1].EventId, events[^1].Hash);

    public Task<ImmutableArray<AnchorLine>> AnchorAsync(IReadOnlyList<ImmutableArray<AnchoredHead>> batches, DateTimeOffset at) =>
        Anchors.AppendAsync(Key, batches, at, CancellationToken.None);

    /// <summary>Creates a signed bundle of the events. Anchors the chain head first, unless <paramref name="anchored"/> is given.</summary>
    public async Task<byte[]> Bundle(
        ImmutableArray<StoredEvent>? history = null,
        LocalEvidenceKey? key = null,
        string? keyId = null,
        AnchorLine? anchored = null
    )
    {
        var events = history ?? History();
        var anchor = anchored ?? (await AnchorAsync([[Head(events)]], T0.AddMinutes(1)))[0];
        using var to = new MemoryStream();
        await using (var bundle = await SignedZipWriter.CreateAsync(to, T0, default))
        {
            await bundle.AddMemberAsync(
                EvidenceMemberNames.Session,
                Utf8($$"""{"session_id":{{events[0].SessionId}},"tenant_id":"demo","last_event_seq":{{events.Length}},"state":"completed"}"""),
                default
            );
            await bundle.AddMemberAsync(EvidenceMemberNames.Events, Lines(events), default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Approvals, Utf8("[]"), default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Credentials, JsonSerializer.SerializeToUtf8Bytes(Leases, WireJson.Options), default);
            await bundle.AddMemberAsync(EvidenceMemberNames.Policy, Utf8(Policy), default);
            foreach (var (member, bytes) in Outputs(events)) await bundle.AddMemberAsync(member, bytes, default);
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

        return to.ToArray();
    }

    /// <summary>Creates a signed archive with one default bundle per session ID.</summary>
    public Task<byte[]> Archive(params long[] sessions) => Archive([.. sessions.Select(s => History(session: new(s)))], "[]");

    /// <summary>Creates a signed archive with one bundle per event history.</summary>
    public async Task<byte[]> Archive(IReadOnlyList<ImmutableArray<StoredEvent>> runs, string breakGlasses, string? policyChanges = null)
    {
        var sessions = runs.Select(r => r[0].SessionId.Value).ToList();
        using var to = new MemoryStream();
        await using (var archive = await SignedZipWriter.CreateAsync(to, T0, default, isPrecompressed: true))
        {
            foreach (var run in runs)
                await archive.AddMemberAsync(EvidenceMemberNames.GetBundleName(run[0].SessionId.Value), await Bundle(run), default);
            await archive.AddMemberAsync(EvidenceMemberNames.BreakGlasses, Utf8(breakGlasses), default);
            if (policyChanges is not null) await archive.AddMemberAsync(EvidenceMemberNames.PolicyChangeList, Utf8(policyChanges), default);
            await archive.AddMemberAsync(EvidenceMemberNames.SessionList, Utf8("session,requested_by\r\n7,otto\r\n"), default);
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

        return to.ToArray();
    }

    public EvidenceVerificationResult Verify(byte[] bundle, params string[] anchors) =>
        EvidenceVerifier.Verify(new MemoryStream(bundle), [Key.PublicKey], anchors);

    /// <summary>Reads the lines of the anchor file while the writer still has it open.</summary>
    public List<string> AnchorLines() => [.. File.ReadAllLines(AnchorPath)];

    /// <summary>Closes and reopens the anchor file, as a restarted process would.</summary>
    public void Reopen()
    {
        Anchors.Dispose();
        Anchors = AnchorFile.Open(Data);
    }

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    public static byte[] Lines(IEnumerable<StoredEvent> events)
    {
        var buffer = new ArrayBufferWriter<byte>();
        foreach (var stored in events) EventLineSerializer.WriteLine(buffer, stored, Tenant, "dev", "dev-flex");
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Extracts the members of a bundle, keyed by name.</summary>
    public static Dictionary<string, byte[]> Members(byte[] bundle)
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
    public static byte[] Zip(IEnumerable<KeyValuePair<string, byte[]>> members, CompressionLevel level = CompressionLevel.SmallestSize)
    {
        using var to = new MemoryStream();
        using (var zip = new ZipArchive(to, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (var (name, bytes) in members)
            {
                using var content = zip.CreateEntry(name, level).Open();
                content.Write(bytes);
            }
        }

        return to.ToArray();
    }

    public void Dispose()
    {
        Anchors.Dispose();
        Key.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static SortedDictionary<string, byte[]> Outputs(IEnumerable<StoredEvent> events)
    {
        var outputs = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var stored in events.Where(e => e.EventType == EventTypes.StepOutput))
        {
            using var payload = System.Text.Json.JsonDocument.Parse(stored.Payload);
            var name = EvidenceMemberNames.GetOutputName(stored.StepNumber!.Value, payload.RootElement.GetProperty("chunk_type").GetString()!);
            outputs[name] = [.. outputs.GetValueOrDefault(name) ?? [], .. Utf8(payload.RootElement.GetProperty("data").GetString()!)];
        }

        return outputs;
    }
}
