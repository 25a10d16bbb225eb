using System.Text.Json.Serialization;
using Cavra.Actors.Installation.Diagnostics;

namespace Cavra.Actors.Cli.Doctor;

/// <summary>The JSON output of <c>cavra doctor</c>.</summary>
internal sealed record DoctorReport(bool Ok, DoctorReportRow[] Checks);

/// <param name="Scope"><c>machine</c> or <c>installation</c>.</param>
internal sealed record DoctorReportRow(string Scope, string Name, string? Subject, string Status, string Detail, string? Fix)
{
    internal static DoctorReportRow FromCheck(string scope, DiagnosticCheck check) =>
        new(scope, check.Name, check.Subject, check.StatusName, check.Detail, check.Fix);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DoctorReport))]
internal sealed partial class DoctorJsonContext : JsonSerializerContext;
