namespace Cavra.Actors.Installation.Diagnostics;

/// <summary>The outcome of a <see cref="DiagnosticCheck"/>.</summary>
public enum DiagnosticStatus
{
    /// <summary>Nothing is wrong.</summary>
    Ok,

    /// <summary>The check does not apply, or the caller may not see its result.</summary>
    Skipped,

    /// <summary>Cavra works, but something is limited or will break.</summary>
    Warning,

    /// <summary>Something does not work.</summary>
    Failed,
}

/// <summary>One result of <c>cavra doctor</c>, produced by the CLI, a worker or a server.</summary>
/// <param name="Name">A stable name for what was checked.</param>
/// <param name="Detail">What was found, or the cause of the problem.</param>
/// <param name="Fix">A command that fixes the problem, or that shows what to fix.</param>
public sealed record DiagnosticCheck(string Name, DiagnosticStatus Status, string Detail, string? Fix = null)
{
    private static readonly string[] StatusNames = ["ok", "skipped", "warning", "failed"];

    /// <summary>The worker, environment, unit or certificate that was checked, if the check applies to several.</summary>
    public string? Subject { get; init; }

    /// <summary>Whether the check failed or warns.</summary>
    public bool IsProblem => Status >= DiagnosticStatus.Warning;

    /// <summary>The status as it appears in JSON.</summary>
    public string StatusName => StatusNames[(int)Status];

    /// <summary>Creates a check that passed.</summary>
    public static DiagnosticCheck ForSuccess(string name, string detail) => new(name, DiagnosticStatus.Ok, detail);

    /// <summary>Creates the check of a certificate's expiry, which warns in the last quarter of its lifetime, for at most 30 days.</summary>
    public static DiagnosticCheck ForCertificate(string subject, TimeSpan remaining, TimeSpan lifetime, string fix)
    {
        var status = remaining <= TimeSpan.Zero ? DiagnosticStatus.Failed
            : remaining < TimeSpan.FromDays(30) && remaining < lifetime / 4 ? DiagnosticStatus.Warning
            : DiagnosticStatus.Ok;
        var detail = remaining <= TimeSpan.Zero ? "has expired"
            : remaining.TotalDays >= 2 ? FormattableString.Invariant($"expires in {(int)remaining.TotalDays} days")
            : FormattableString.Invariant($"expires in {remaining.TotalHours:0.#} hours");
        return new("certificate", status, detail, status == DiagnosticStatus.Ok ? null : fix) { Subject = subject };
    }

    /// <summary>Creates the check that compares two clocks. Tokens are refused once the difference is about a minute.</summary>
    public static DiagnosticCheck ForClock(string name, TimeSpan difference, string clocks)
    {
        var seconds = difference.Duration().TotalSeconds;
        return seconds < 10
            ? ForSuccess(name, $"the clocks of {clocks} agree")
            : new(name, seconds < 60 ? DiagnosticStatus.Warning : DiagnosticStatus.Failed,
                FormattableString.Invariant($"the clocks of {clocks} differ by {seconds:0} seconds"), "sudo timedatectl set-ntp true  # on both");
    }

    /// <summary>Parses a <see cref="StatusName"/>. A status from a later release is read as a warning.</summary>
    public static DiagnosticStatus ParseStatus(string? name) =>
        Array.IndexOf(StatusNames, name) is var index and >= 0 ? (DiagnosticStatus)index : DiagnosticStatus.Warning;

    /// <summary>Reads the <c>checks</c> of a document.</summary>
    public static ImmutableArray<DiagnosticCheck> ReadAll(JsonElement document) =>
    [
        .. document.GetProperty("checks").EnumerateArray().Select(item => new DiagnosticCheck(
            ReadText(item, "name") ?? "",
            ParseStatus(ReadText(item, "status")),
            ReadText(item, "detail") ?? "",
            ReadText(item, "fix")) { Subject = ReadText(item, "subject") }),
    ];

    /// <summary>Writes the <c>checks</c> property of a document.</summary>
    public static void WriteAll(Utf8JsonWriter json, IEnumerable<DiagnosticCheck> checks)
    {
        json.WriteStartArray("checks");
        foreach (var check in checks)
        {
            json.WriteStartObject();
            check.WriteProperties(json);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>Writes this check's properties into an open object.</summary>
    public void WriteProperties(Utf8JsonWriter json)
    {
        json.WriteString("name", Name);
        if (Subject is not null) json.WriteString("subject", Subject);
        json.WriteString("status", StatusName);
        json.WriteString("detail", Detail);
        if (Fix is not null) json.WriteString("fix", Fix);
    }

    private static string? ReadText(JsonElement item, string name) => item.TryGetProperty(name, out var value) ? value.GetString() : null;
}
