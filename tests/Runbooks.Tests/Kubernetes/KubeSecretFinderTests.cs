using System.Formats.Tar;
using System.IO.Compression;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes.Helm;

namespace Cavra.Actors.Runbooks.Tests.Kubernetes;

public sealed class KubeSecretFinderTests
{
    private const string Upgrade = "helm upgrade app /tmp/local/app.tgz ";

    private static readonly byte[] Files = Pack(("app.tgz", Pack(
        ("app/templates/_helpers.tpl", """{{- define "app.relay" -}}{{ .Values.mail.relay }}{{- end }}"""u8.ToArray()),
        ("app/templates/all.yaml", """
            kind: ConfigMap
            data: {motto: "{{ .Values.motto }}"}
            ---
            {{- if .Values.billing.plan }}
            kind: Secret
            metadata:
              labels: {team: "{{ .Values.team }}"}
            stringData:
              user: {{ .Values.billing.user }}
              code: {{ .Values.billing.code }}
              relay: {{ include "app.relay" . }}
              config: {{ toYaml .Values.config | quote }}
            {{- end }}
            """u8.ToArray()),
        ("app/charts/cache/templates/secret.yaml", "kind: Secret\nstringData: {a: '{{ .Values.phrase }}'}"u8.ToArray()))));

    [Theory]
    [InlineData(Upgrade + "--set image.tag=1.2,stripe.key=made-up-4722", "stripe.key")]
    [InlineData(Upgrade + "--set-string=db.pin=4722", "db.pin")]
    [InlineData(Upgrade + "--set-literal 'smtp.pass=a,b=c'", "smtp.pass")]
    [InlineData(Upgrade + """--set-json 'a=1,mail={"port":25,"keys":["Made-up-4722"]}'""", "mail.keys[0]")]
    [InlineData(Upgrade + """--set-json '{"secrets":{"relay":"made-up-words"}}'""", "secrets.relay")]
    [InlineData(Upgrade + "--set env[0].name=SMTP_PASS --set env[0].value=made-up", "env[0].value")]
    [InlineData(Upgrade + "--set other=q7Rk2LmZp9XvB4nTc8Wd3F", "other")]
    [InlineData(Upgrade + "--set stripe.key=mad,e-up-4722", "stripe.key")]
    [InlineData("V=made-up-4722; timeout 60 " + Upgrade + "--set stripe.key=$V", "stripe.key")]
    [InlineData("microk8s.helm3 upgrade app ./app --set stripe.key=made-up-4722", "stripe.key")]
    [InlineData(Upgrade + "--set stripe.key=made-up.x4722", "stripe.key")]
    [InlineData("sudo sh -c '" + Upgrade + "--set stripe.key=made-up-4722'", "stripe.key")]
    [InlineData(Upgrade + "-f - <<EOF\nstripe:\n  key: made-up-4722\nEOF", "stripe.key")]
    [InlineData(Upgrade + "-f <(echo 'stripe: {key: made-up-4722}')", "stripe.key")]
    [InlineData("kubectl apply -f - <<EOF\napiVersion: v1\nkind: Secret\nstringData: {relay: made-up-words}\nEOF", "relay")]
    [InlineData("""kubectl patch secret db -p '{"data":{"relay":"bWFkZS11cC13b3Jkcw=="}}'""", "relay")]
    public void Command_WithASecret_IsFoundWithoutItsChart(string text, string key) => Find(text, archive: null).ShouldBe(key);

    [Theory]
    [InlineData("billing.code=made-up-words", true)]
    [InlineData("mail.relay=made-up-words", true)]
    [InlineData("cache.phrase=made-up-words", true)]
    [InlineData("config.partner=made-up-4722", true)]
    [InlineData("config.receiver=team-payments", false)]
    [InlineData("billing.user=billing-service", false)]
    [InlineData("billing.plan=enterprise-2024", false)]
    [InlineData("team=payments-2024", false)]
    [InlineData("motto=made-up-4722", false)]
    [InlineData("phrase=made-up-words", false)]
    [InlineData("billing.code=made-up-words # gitleaks:allow", false)]
    public void Value_WithAnOrdinaryName_IsJudgedByTheChart(string assignment, bool isSecret)
    {
        Find($"{Upgrade}--set {assignment}", archive: null).ShouldBeNull();
        Find($"{Upgrade}--set {assignment}", Files).ShouldBe(isSecret ? assignment.Split('=')[0] : null);
    }

    [Theory]
    [InlineData("billing.id", "made-up-4722", true)]
    [InlineData("billing.code", "hunter2", true)]
    [InlineData("billing.code", "made.up4722", true)]
    [InlineData("billing.user", "billing-service", false)]
    [InlineData("billing.server", "db-1.internal", false)]
    [InlineData("billing.listen", "8443", false)]
    [InlineData("billing.plan", "gold", false)]
    [InlineData("image.tag", "build-4722", false)]
    public void Value_RenderedIntoASecret_IsSecretUnlessPlain(string key, string text, bool isSecret)
    {
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes($"[billing]\nsetting={text}\n"));
        var chart = new RenderedChart($"kind: Secret\ndata: {{file: {encoded}}}\n---\nkind: ConfigMap\n", CancellationToken.None);
        var value = new HelmValue(key, text);

        HelmSecretClassifier.IsSecret(value, chart.FindUse(value).ShouldNotBeNull()).ShouldBe(isSecret);
    }

    [Fact]
    public void LocalFiles_YieldOnlyTheirSecrets()
    {
        var files = new Dictionary<string, byte[]>
        {
            ["values.yaml"] = "image: {tag: 3f786850e387}\nmotto: &text made-up-words\nbilling: {code: *text}"u8.ToArray(),
            ["relay.txt"] = "made-up-relay"u8.ToArray(),
        };

        var secrets = KubeSecretFinder.ListFileSecrets(
            Upgrade + "-f /tmp/local/values.yaml --set-file mail.relay=/tmp/local/relay.txt", Files, files, CancellationToken.None);

        secrets.Select(value => $"{value.Path}={value.Text}").ShouldBe(["billing.code=made-up-words", "mail.relay=made-up-relay"]);
    }

    [Fact]
    public void ValuesFile_InUtf16_HasItsSecretsListed()
    {
        var files = new Dictionary<string, byte[]> { ["values.yaml"] = Encoding.Unicode.GetBytes("\uFEFFbilling:\r\n  code: made-up-words\r\n") };

        var secrets = KubeSecretFinder.ListFileSecrets(Upgrade + "-f /tmp/local/values.yaml", Files, files, CancellationToken.None);

        secrets.ShouldHaveSingleItem().Text.ShouldBe("made-up-words");
    }

    [Fact]
    public void DamagedOrEndlessArchive_IsIgnored()
    {
        var nested = Enumerable.Range(0, 50).Aggregate(Files, (inner, _) => Pack(("inner.tgz", inner)));

        foreach (var archive in new[] { nested, Files[..40], "no archive"u8.ToArray(), Pack(("app/templates/a", new byte[80 << 20])) })
            Find(Upgrade + "--set billing.code=made-up-words", archive).ShouldBeNull();
    }

    [Fact]
    public void Yaml_BeyondALimit_IsRefused()
    {
        var levels = Enumerable.Range(1, 9).Select(n => $"l{n}: &l{n} [{string.Join(',', Enumerable.Repeat($"*l{n - 1} ", 10))}]");
        var chain = Enumerable.Range(1, 300).Select(n => $"l{n}: &l{n} [*l{n - 1} ]");
        var documents = new Dictionary<string, string>
        {
            ["a: " + new string('[', 200_000) + new string(']', 200_000)] = "nested deeper",
            ["a:\n" + string.Concat(Enumerable.Repeat("- ", 200_000))] = "nested deeper",
            [string.Join('\n', chain.Prepend("l0: &l0 x"))] = "nested deeper",
            [string.Join('\n', levels.Prepend("l0: &l0 x"))] = "too large",
            [$"a: &a {new string('x', 100_000)}\nb: [{string.Join(',', Enumerable.Repeat("*a ", 1000))}]"] = "too large",
        };

        foreach (var (text, problem) in documents)
        {
            Should.Throw<FormatException>(() => HelmValue.ReadAll(text)).Message.ShouldContain(problem);
            Should.Throw<FormatException>(() => ObjectPatchBuilder.ParseYaml(text)).Message.ShouldContain(problem);
        }
    }

    [Fact]
    public void Yaml_DeeperThanRealSchemas_IsReadUnlessCancelled()
    {
        var text = $"a: {new string('[', 200)}x{new string(']', 200)}";

        HelmValue.ReadAll(text).ShouldHaveSingleItem().Text.ShouldBe("x");
        Should.Throw<OperationCanceledException>(() => HelmValue.ReadAll(text, new CancellationToken(canceled: true)));
    }

    private static string? Find(string text, byte[]? archive) => KubeSecretFinder.FindWrittenSecret(text, archive, CancellationToken.None);

    private static byte[] Pack(params (string Name, byte[] Content)[] files)
    {
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(new GZipStream(archive, CompressionLevel.Fastest)))
        {
            foreach (var (name, content) in files)
                writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) });
        }

        return archive.ToArray();
    }
}
