namespace Cavra.Actors.Installation.Diagnostics;

/// <summary>
/// What a worker has found out about its machine. A running worker keeps it in its data folder, so that <c>cavra doctor</c> and
/// <c>cavra up</c> see the machine with the worker's user, limits and settings.
/// </summary>
/// <param name="ProcessId">The worker's process, which distinguishes a current report from that of an earlier start.</param>
public sealed record WorkerReport(int ProcessId, ImmutableArray<DiagnosticCheck> Checks)
{
    /// <summary>The argument with which the worker prints a report and exits.</summary>
    public const string ModeArgument = "--check-machine";

    /// <summary>The name of the check of the worker's connection. It is absent until the first attempt has ended.</summary>
    public const string ConnectionCheck = "connection";

    /// <summary>The name of the check that starts a test sandbox.</summary>
    public const string SandboxCheck = "sandbox";

    /// <summary>The name of the check of bubblewrap's version.</summary>
    public const string BubblewrapCheck = "bubblewrap";

    /// <summary>Returns the report's path in a worker's data folder.</summary>
    public static string GetPath(string dataFolder) => Path.Combine(dataFolder, "report.json");

    /// <summary>Returns the report in a worker's data folder, or null if there is no valid one.</summary>
    /// <exception cref="UnauthorizedAccessException">The folder belongs to another user.</exception>
    public static WorkerReport? Read(string dataFolder)
    {
        try
        {
            return Parse(File.ReadAllText(GetPath(dataFolder)));
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Returns the report in the text, or null if the text is not a report.</summary>
    public static WorkerReport? Parse(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return new(document.RootElement.GetProperty("pid").GetInt32(), DiagnosticCheck.ReadAll(document.RootElement));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Returns the report as JSON.</summary>
    public string ToJson()
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteNumber("pid", ProcessId);
            DiagnosticCheck.WriteAll(json, Checks);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.ToArray());
    }
}
