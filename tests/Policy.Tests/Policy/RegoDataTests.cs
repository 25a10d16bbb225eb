using System.Text.Encodings.Web;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>
/// Checks that the Rego policy's data files match <c>data.yaml</c> and <c>cases.yaml</c>, so that both evaluators use the same data and
/// test cases. Set <c>CAVRA_WRITE_DOCS=1</c> to regenerate the files. The build machine has no OPA, so run <c>opa test policies/opa</c> on
/// a machine that does.
/// </summary>
public sealed class RegoDataTests
{
    private static readonly JsonWriterOptions IndentedOptions = new()
    {
        Indented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        NewLine = "\n",
    };

    [Fact]
    public void RegoRules_GeneratedFile_MatchesDataYaml() => AssertGeneratedFileIsCurrent("rules", json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("profiles");
            foreach (var profile in EnvironmentProfileCatalog.All.OrderBy(p => p.Name, StringComparer.Ordinal))
            {
                json.WriteStartObject(profile.Name);
                json.WriteBoolean("allow_list_only", profile.AllowListOnly);
                json.WriteBoolean("rollback_mandatory", profile.RollbackMandatory);
                json.WriteEndObject();
            }

            json.WriteEndObject();
            foreach (var field in ReadPolicyYaml("data.yaml").Fields)
            {
                json.WritePropertyName(field.Name);
                WriteNodeAsJson(json, field.Value);
            }

            json.WriteEndObject();
        });

    [Fact]
    public void RegoCases_GeneratedFile_MatchesCasesYaml() =>
        AssertGeneratedFileIsCurrent(
            "cases",
            json =>
            {
                var table = ReadPolicyYaml("cases.yaml");
                var columns = new RawMapReader(table).GetStringList("columns");
                json.WriteStartObject();
                json.WriteStartArray("cases");
                foreach (var row in new RawMapReader(table).GetList("cases").Cast<RawMap>())
                {
                    var reader = new RawMapReader(row);
                    var question = new PolicyQuestion
                    {
                        Profile = EnvironmentProfile.DevFlex,
                        Command = row["command"] is RawScalar script
                            ? new StepCommand { Argv = [script.Text], Shell = true }
                            : new StepCommand { Argv = reader.GetStringList("command") },
                        BlastRadius = reader.GetEnum<BlastRadius>("blast_radius") ?? BlastRadius.Low,
                        Destructive = reader.GetBoolean("destructive"),
                        IsOnHosts = reader.GetBoolean("hosts"),
                        BecomeUser = reader.GetString("as"),
                        Network = reader.GetStringList("network"),
                    };
                    json.WriteStartObject();
                    json.WritePropertyName("input");
                    OpaInputWriter.Write(json, question);
                    json.WriteBoolean("irreversible", reader.GetBoolean("irreversible"));
                    json.WriteStartObject("verdicts");
                    foreach (var (column, verdict) in columns.Zip(reader.GetStringList("verdicts")))
                        json.WriteString(column, verdict);
                    json.WriteEndObject();
                    json.WriteEndObject();
                }

                json.WriteEndArray();
                json.WriteEndObject();
            },
            isIndented: false
        );

    private static void AssertGeneratedFileIsCurrent(string name, Action<Utf8JsonWriter> write, bool isIndented = true)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, IndentedOptions with { Indented = isIndented }))
            write(json);
        var text = Encoding.UTF8.GetString(stream.ToArray()) + "\n";
        if (!isIndented)
            text = text.Replace("},{\"input\"", "},\n{\"input\"", StringComparison.Ordinal);
        var file = RepositoryPaths.GetPath("policies", "opa", "cavra", name, "data.json");
        if (Environment.GetEnvironmentVariable("CAVRA_WRITE_DOCS") == "1")
        {
            System.IO.Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, text);
        }

        (File.Exists(file) ? File.ReadAllText(file) : "").ShouldBe(
            text,
            $"{file} is not made from the YAML as it is now; CAVRA_WRITE_DOCS=1 ./cavra test RegoData"
        );
    }

    internal static void WriteNodeAsJson(Utf8JsonWriter json, RawNode node)
    {
        switch (node)
        {
            case RawMap map:
                json.WriteStartObject();
                foreach (var field in map.Fields)
                {
                    json.WritePropertyName(field.Name);
                    WriteNodeAsJson(json, field.Value);
                }

                json.WriteEndObject();
                break;
            case RawList list:
                json.WriteStartArray();
                foreach (var item in list.Items)
                    WriteNodeAsJson(json, item);
                json.WriteEndArray();
                break;
            case RawScalar { Scalar: ScalarKind.Boolean } scalar:
                json.WriteBooleanValue(scalar.Text.Equals("true", StringComparison.OrdinalIgnoreCase));
                break;
            case RawScalar { Scalar: ScalarKind.Integer or ScalarKind.Number } scalar:
                json.WriteRawValue(scalar.Text);
                break;
            case RawScalar scalar:
                json.WriteStringValue(scalar.Text);
                break;
            default:
                throw new InvalidOperationException(node.KindDescription);
        }
    }

    private static RawMap ReadPolicyYaml(string name)
    {
        var problems = new RunbookProblemCollector();
        var root = RunbookDialect.ReadYaml(File.ReadAllText(RepositoryPaths.GetPath("policies", name)), problems) as RawMap;
        problems.ThrowIfHasProblems();
        return root!;
    }
}
