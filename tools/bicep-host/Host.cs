// The host keeps the Bicep compiler loaded, so that tests can ask it about thousands of files.
// It reads one JSON request per line and writes one JSON answer per line; see internal/testenv/realbicep.
// With a directory as its argument, it instead copies the compiler's Azure resource types there.
using System.Diagnostics;
using System.Reflection;
using System.Text.Json;

if (args is [var directory])
{
    var types = Assembly.Load("Azure.Bicep.Types.Az");
    foreach (var name in types.GetManifestResourceNames())
    {
        var path = Path.Combine(directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path));
        using var file = File.Create(path);
        types.GetManifestResourceStream(name).CopyTo(file);
    }
    return;
}

StringWriter stdout = new(), stderr = new();
Bicep.Cli.Program compiler = null;
while (Console.ReadLine() is { } line)
{
    var request = JsonSerializer.Deserialize<Request>(line);
    var clock = Stopwatch.StartNew();
    string crash = null;
    try
    {
        if (compiler is null || !request.KeepCaches)
        {
            compiler = new(new Bicep.Cli.IOContext(stdout, stderr));
        }
        await compiler.RunAsync(request.Args, CancellationToken.None);
    }
    catch (Exception exception)
    {
        crash = $"{exception.GetType().Name}: {exception.Message}";
    }
    var elapsed = (long)clock.Elapsed.TotalNanoseconds;
    Console.WriteLine(JsonSerializer.Serialize(new { output = Drain(stdout), log = Drain(stderr), crash, elapsed }));
}

static string Drain(StringWriter writer)
{
    var text = writer.ToString();
    writer.GetStringBuilder().Clear();
    return text;
}

record Request(string[] Args, bool KeepCaches);
