using System.Buffers;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Carries an inventory that the CLI has read to the server. It has only what is imported, so the files' secrets stay behind.</summary>
public static class ResolvedHostFile
{
    internal const string RootKey = "cavra_resolved_inventory";

    public static byte[] Serialize(HostFile file)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteStartObject(RootKey);
            WriteArray(json, "hosts", file.Hosts, host => WriteHost(json, host));
            WriteArray(json, "skipped", file.SkippedHosts, json.WriteStringValue);
            WriteArray(json, "skip_messages", file.SkipMessages, json.WriteStringValue);
            WriteArray(json, "problems", file.Problems, json.WriteStringValue);
            WriteArray(json, "warnings", file.Warnings.Except(file.SkipMessages, StringComparer.Ordinal), json.WriteStringValue);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        return bytes.WrittenSpan.ToArray();
    }

    internal static void Read(RawMap file, HostFileBuilder builder)
    {
        IEnumerable<string> ReadTexts(string name) => ((file[name] as RawList)?.Items ?? []).OfType<RawScalar>().Select(item => item.Text);
        builder.RestoreSkippedHosts(ReadTexts("skipped"), ReadTexts("skip_messages"));
        foreach (var problem in ReadTexts("problems")) builder.AddProblem(0, problem);
        foreach (var warning in ReadTexts("warnings")) builder.AddWarning(warning);
        foreach (var host in ((file["hosts"] as RawList)?.Items ?? []).OfType<RawMap>())
        {
            var line = int.TryParse(host.GetText("line"), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
            builder.AddHost(new ListedHost(host.GetText("name") ?? "", line)
            {
                Address = host.GetText("address"),
                Port = builder.ParsePort(host.GetText("port"), line),
                User = host.GetText("user"),
                JumpHost = (host["jump_host"] as RawScalar)?.Text,
                KeyExchange = host.GetText("key_exchange"),
                BecomeMethod = builder.ParseBecomeMethod(host.GetText("become_method")),
                Environment = builder.ParseEnvironment(host.GetText("environment"), line),
                IsImplied = host.IsFieldTruthy("implied"),
                FallbackUser = host.GetText("fallback_user"),
                Labels = builder.BuildLabels(HostTagParser.ParseTags(host["labels"]).Labels),
            });
        }
    }

    private static void WriteArray<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> write)
    {
        json.WriteStartArray(name);
        foreach (var item in items) write(item);
        json.WriteEndArray();
    }

    private static void WriteHost(Utf8JsonWriter json, ListedHost host)
    {
        (string Name, string? Value)[] fields =
        [
            ("name", host.Name), ("address", host.Address), ("port", host.Port?.ToString(CultureInfo.InvariantCulture)), ("user", host.User),
            ("jump_host", host.JumpHost), ("key_exchange", host.KeyExchange), ("become_method", host.BecomeMethod?.ToWireName()),
            ("environment", host.Environment?.ToWireName()), ("implied", host.IsImplied ? "true" : null), ("fallback_user", host.FallbackUser),
        ];
        json.WriteStartObject();
        json.WriteNumber("line", host.Line);
        foreach (var (name, value) in fields.Where(field => field.Value is not null)) json.WriteString(name, value);
        json.WriteStartObject("labels");
        foreach (var (name, value) in host.Labels) json.WriteString(name, value);
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
