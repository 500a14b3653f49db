using YamlDotNet.RepresentationModel;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Reads the YAML that deployment tools print.</summary>
internal static class Yaml
{
    public static YamlNode[] PrintedBy(params string[] command)
    {
        var (code, output, error) = ChildProcess.Run(command);
        Assert.True(code == 0, error);
        var stream = new YamlStream();
        stream.Load(new StringReader(output));
        return [.. stream.Documents.Select(static document => document.RootNode)];
    }

    public static IList<YamlNode> Items(this YamlNode node) => ((YamlSequenceNode)node).Children;

    public static string[] Strings(this YamlNode node) => [.. node.Items().Select(static item => item.ToString())];

    public static IDictionary<YamlNode, YamlNode> Fields(this YamlNode node) => ((YamlMappingNode)node).Children;

    public static YamlNode? Named(this YamlNode list, YamlNode name) => list.Items().SingleOrDefault(item => item["name"].Equals(name));
}
