using Cavra.Actors.Importers.Awx;

namespace Cavra.Actors.Importers.Tests.Awx;

/// <summary>Builds and imports sample exports in the format that <c>awx export</c> writes.</summary>
internal static class AwxExportSamples
{
    internal static readonly DateTimeOffset Now = new(2026, 3, 20, 12, 0, 0, TimeSpan.Zero);

    private const string ProdInventoryField = "\"inventory\": {\"name\": \"Prod\", \"type\": \"inventory\"},";

    internal static string ShopExport => ReadSampleFile("shop.json");

    /// <summary>Reads a sample file from this test directory.</summary>
    internal static string ReadSampleFile(string name) => System.IO.File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Awx", name));

    /// <summary>Builds an export with the job template <c>T</c>, two hosts and their groups.</summary>
    /// <param name="template">Additional JSON fields for the template.</param>
    /// <param name="related">The contents of the template's <c>related</c> object.</param>
    /// <param name="extraLists">Additional top-level lists for the export.</param>
    internal static string BuildExport(string template = "", string related = "", string extraLists = "") => $$$$"""
        {
          "projects": [{"name": "P", "scm_type": "git", "scm_url": "https://git.example.org/p.git", "scm_branch": ""}],
          "inventory": [
            {"name": "Prod", "kind": "", "variables": "", "related": {
              "hosts": [{"name": "web-1", "variables": ""}, {"name": "old", "variables": ""}],
              "groups": [{"name": "web", "variables": "", "related": {"hosts": [{"name": "web-1"}]}}, {"name": "rack7", "variables": ""}]
            }},
            {"name": "Smart", "kind": "smart", "host_filter": "name=web", "variables": ""},
            {"name": "Local", "kind": "", "variables": "", "related": {"hosts": [{"name": "localhost", "variables": "ansible_connection: local"}]}}
          ],
          "job_templates": [
            {
              "name": "T", "project": {"name": "P", "type": "project"}, "playbook": "site.yml",
              {{{{(template.Contains("\"inventory\"") ? "" : ProdInventoryField)}}}}
              {{{{(template.Length > 0 ? template + "," : "")}}}}
              "related": { {{{{related}}}} }
            }
          ]
          {{{{(extraLists.Length > 0 ? "," + extraLists : "")}}}}
        }
        """;

    internal static ImportedFolder ImportExport(string export) => AwxExportImporter.ImportIfExport("awx.json", export, Now).ShouldNotBeNull();

    /// <summary>Imports the job template <c>T</c> and returns its runbook.</summary>
    internal static LoadedImport ImportTemplate(string template = "", string related = "") => LoadedImport.FromFolder(ImportExport(BuildExport(template, related)), "rb-t");

    /// <summary>Imports a job template with one survey question and returns its runbook.</summary>
    internal static LoadedImport ImportSurveyQuestion(string question, string template = "") =>
        ImportTemplate(
            $"\"survey_enabled\": true{template}",
            $"\"survey_spec\": {{\"spec\": [{{\"question_name\": \"Q\", \"variable\": \"v\", {question}}}]}}");
}
